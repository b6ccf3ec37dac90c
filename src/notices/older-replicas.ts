/**
 * All that is needed because versions before 0.7.0 have no codes. No other file may read meaning
 * from the text of a notice.
 *
 * A text comes without its code from such a version, and from whatever one might read: messages and
 * `suspect.json` below cluster level 7, the refusal of a stranger, and a recorded run. So does an
 * alarm of the core, whose effects `synod/paxos` has released.
 */
import type { Level } from '../paxos/cluster-level.ts';
import { NOTICE_CODES } from '../levels/gates.ts';
import type { Notice, NoticeCode } from './notice.ts';

/**
 * The released wording of what programs decide by, and of what an upgrade commonly shows. Most match
 * only the beginning, because peers cut long texts. Today's texts must match too.
 */
const WORDING: readonly (readonly [NoticeCode, RegExp])[] = [
  ['no_leader', /^no leader is known$/],
  ['closing', /^(?:the replica is )?shutting down$/],
  ['removed', /^removed: .*?epoch (?<epoch>\d+)/],
  ['suspect', /^suspect: (?<cause>.*?)(?:; the replica may have forgotten votes|$)/s],
  ['in_doubt', /^its state is in doubt/],
  ['disk_hung', /^the disk has not answered/],
  ['too_far_behind', /^too far behind/],
  ['catching_up', /^catching up from slot (?<slot>\d+) to (?<goal>\d+)/],
  ['behind', /^catching up/],
  ['unheard', /^the leader does not hear/],
  [
    'refused_until_added',
    /^replica (?<replica>\d+) of cluster (?<clusterId>\w+) refused this replica: (?<cause>.*)\. To let it join/,
  ],
  [
    'refused_until_replaced',
    /^replica (?<replica>\d+) of cluster (?<clusterId>\w+) refused this replica: (?<cause>.*?)(?:\. If it was removed.*run: |$)(?<command>.*)/,
  ],
  ['stranger', /^replica (?<replica>\d+) is not a member$/],
  ['directory_lost', /^replica (?<replica>\d+) is already a member with another data directory;/],

  [
    'log_behind_witness',
    /^its log ends at write (?<sequence>\d+), but the witness file says that write (?<witnessed>\d+)/,
  ],
  [
    'log_behind_peer',
    /^its log ends at write (?<sequence>\d+), but replica (?<replica>\d+) knows that write (?<witnessed>\d+)/,
  ],
  ['log_write_failed', /^a write of its log failed: (?<detail>.*)/s],
  ['log_lacks_command', /^the command of slot (?<slot>\d+) is missing in its log/],

  ['member_silent', /^replica (?<replica>\d+) did not answer at (?<peerUrl>[^\s;]+)/],
  [
    'cluster_would_stop',
    /^the cluster would stop: of the voters (?<voters>.+), the leader can only reach (?<reachable>.+), and (?<needed>\d+)/,
  ],
  ['no_spare_for_writes', /^the cluster will stop if any voter fails/],
  ['no_spare_for_elections', /^no new leader can be elected if any voter fails/],
  ['change_overtaken', /^not the next epoch|change came first/],

  [
    'upgrade_ready',
    /^the upgrade is unfinished: the cluster is at level (?<level>\d+) of (?<newest>\d+)\. Every replica/,
  ],
  [
    'upgrade_blocked',
    /^the upgrade is unfinished: the cluster is at level (?<level>\d+) of (?<newest>\d+)\. (?<cause>.*); then finish/,
  ],
  ['token_expired', /^the token "(?<name>.+?)" has expired/],
  ['old_secret_expired', /^(?:this|an old) secret of the token "(?<name>.+?)" has expired/],
  ['right_missing', /GET \/v1\/access\/self/],

  ['other_history', /^has another history at slot (?<slot>\d+)/],
  ['foreign_ballot', /^used the ballot of another replica$/],
  ['ballot_too_high', /^ballot round (?<round>\d+) is too far ahead$/],
  ['invalid_accept', /^sent an invalid accept: (?<detail>.*)/s],

  ['leader_heard', /^heard a leader$/],
  ['leader_silent', /^the leader is silent$/],
  ['leader_disconnected', /^the leader closed its connection$/],
  ['campaign_timed_out', /^the campaign found no quorum$/],
  ['overtaken', /^(?:overtaken by )?ballot (?<ballot>\S+)$/],
  ['higher_promise', /^a higher ballot was promised$/],
  ['quorum_lost', /^it reaches no quorum$/],
  ['epoch_began', /^epoch (?<epoch>\d+) begins$/],
];

/** The notice that a text without a code stands for. Its code is `other` if it is not known. */
export function noticeOfText(text: string): Notice {
  for (const [code, pattern] of WORDING) {
    const match = pattern.exec(text);
    if (match === null) continue;
    const parts = Object.entries(match.groups ?? {});
    const values = Object.fromEntries(parts.map(([name, part]) => [name, valueOf(name, part)]));
    return { code, values, text };
  }
  return { code: 'other' satisfies NoticeCode, values: { detail: text }, text };
}

function valueOf(name: string, part: string): unknown {
  if (name === 'cause') return noticeOfText(part);
  if (name === 'voters' || name === 'reachable') return part.match(/\d+/g)?.map(Number) ?? [];
  return name !== 'name' && name !== 'clusterId' && /^\d+$/.test(part) ? Number(part) : part;
}

type Maybe<Item> = readonly Item[] | undefined;

export function reasonsIn(from: {
  readonly reasons?: Maybe<string>;
  readonly reasonCodes?: Maybe<Notice>;
}): readonly Notice[] {
  return from.reasonCodes ?? from.reasons?.map(noticeOfText) ?? [];
}

export function warningsIn(from: {
  readonly warnings?: Maybe<string>;
  readonly warningCodes?: Maybe<Notice>;
}): readonly Notice[] {
  return from.warningCodes ?? from.warnings?.map(noticeOfText) ?? [];
}

/** The reason of an outcome, an event or an error. */
export function reasonIn(from: {
  readonly reason?: string | undefined;
  readonly detail?: string | undefined;
  readonly reasonCode?: Notice | undefined;
}): Notice {
  return from.reasonCode ?? noticeOfText(from.reason ?? from.detail ?? '');
}

/** The text of `right_missing` for the CLI. Every version names a route in it, not the command. */
export function withAccessCommand(text: string): string {
  return text.replace('GET /v1/access/self', '"synod access self"');
}

const CODE_FIELDS = new Set(['reasonCode', 'reasonCodes', 'warningCodes']);

/** Plain data as it may be sent to a peer, or stored, at this cluster level. */
export function codedFor<Data extends object>(level: Level, data: Data): Data {
  if (level >= NOTICE_CODES) return data;
  return JSON.parse(
    JSON.stringify(data, (name, value: unknown) => (CODE_FIELDS.has(name) ? undefined : value)),
  );
}

/** What a `report` event of a recorded run is about. Its format has only the text. */
export function reportTopic(text: string): 'founded' | 'caughtUp' | 'report' {
  if (text === 'has stored the genesis') return 'founded';
  return text.startsWith('has caught up') ? 'caughtUp' : 'report';
}
