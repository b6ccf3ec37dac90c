/** Picks the caption for the live cluster at each tick. The web UI supplies the wording. */
import { majorities } from '../../paxos/membership.ts';
import type { Moment, Scene } from '../engine/run.ts';
import { rivalsIn } from '../livelock.ts';

export interface News {
  readonly kind:
    | 'twoValues'
    | 'noMajority'
    | 'allDown'
    | 'split'
    | 'livelock'
    | 'twoLeaders'
    | (typeof DEEDS)[keyof typeof DEEDS]
    | 'campaigns'
    | 'cutOff'
    | 'checks'
    | 'leaderless'
    | 'elected'
    | 'proposes'
    | 'chosen'
    | 'leads';
  readonly who?: string | undefined;
  /** Text to insert into the caption: a command, or the name of a replica. */
  readonly what?: string | undefined;
  /** For `twoValues`: the slot, and the command that was chosen in it before `what`. */
  readonly slot?: number | undefined;
  readonly first?: string | undefined;
  /** The replicas that get in each other's way. */
  readonly rivals?: readonly string[];
}

type Seen = Pick<Scene, 'actors' | 'broken' | 'cuts' | 'log' | 'moments' | 'tables'>;

/** The kind of caption for each user action, keyed by the action's name in `why.ts`. */
const DEEDS = {
  crashes: 'crashed',
  stopsItself: 'stopped',
  restarts: 'restarted',
  cut: 'cut',
  healed: 'healed',
  lost: 'dropped',
  breaksMajority: 'oneVote',
  mends: 'mended',
} as const;
/** The explanations of a won election. The last two replace the others while a rule is broken. */
const ELECTIONS = new Set(['logLeads', 'logInherits', 'ignoresReports', 'decidesAlone']);
/** How long an event counts as recent: long enough to read its caption. */
const FRESH_TICKS = 40;

export function newsOf(scene: Seen, tick: number, before: News | undefined): News {
  const { moments, tables } = scene;
  const fresh = moments.slice(
    moments.findLastIndex(({ action }) => action <= tick - FRESH_TICKS) + 1,
  );
  const second = moments.find(({ isSecondValue }) => isSecondValue === true);
  if (second !== undefined) {
    return { kind: 'twoValues', slot: second.slot, first: second.firstValue, what: second.chosen };
  }
  const running = tables.filter(({ isUp }) => isUp);
  if (running.length === 0) return { kind: 'allDown' };
  if (running.length < quorumOf(scene)) return { kind: 'noMajority' };
  if (!running.some(({ who }) => reachesQuorum(scene, who))) return { kind: 'split' };
  const rivals = rivalsIn(scene);
  if (rivals.length > 0) return { kind: 'livelock', rivals };

  const holding = (role: string): string[] =>
    running.filter(({ office }) => office?.role === role).map(({ who }) => who);
  const leaders = holding('leader');
  const able = leaders.filter((who) => reachesQuorum(scene, who));
  if (able.length > 1) return { kind: 'twoLeaders', rivals: able };
  const [leader] = able;
  if (leader !== undefined) return deedIn(fresh) ?? workOf(leader, scene, fresh);
  // Pick the last candidate: within one round, the highest replica id has the highest ballot.
  const candidate = holding('candidate').at(-1);
  if (candidate !== undefined) return { kind: 'campaigns', who: candidate };
  if (leaders.length > 0) return { kind: 'cutOff', who: leaders[0] };
  const checking = holding('checking');
  if (before?.kind === 'checks' && checking.includes(before.who ?? '')) return before;
  return checking.length > 0 ? { kind: 'checks', who: checking[0] } : { kind: 'leaderless' };
}

function quorumOf({ broken, tables }: Seen): number {
  return broken.includes('majority') ? 1 : majorities(tables.length).phase2;
}

function reachesQuorum(scene: Seen, leader: string): boolean {
  const { cuts, tables } = scene;
  const reached = tables.filter(
    ({ isUp, who }) => isUp && !cuts.some(({ from, to }) => from === leader && to === who),
  );
  return reached.length >= quorumOf(scene);
}

/** Returns a caption for the user's latest action, unless a leader has been elected since. */
function deedIn(fresh: readonly Moment[]): News | undefined {
  for (const moment of fresh.toReversed()) {
    if (isElection(moment)) return undefined;
    const kind = Object.entries(DEEDS).find(([name]) => name === moment.why.name)?.[1];
    // A replica stops itself when it receives a message.
    const who = (kind === 'stopped' ? moment.to : undefined) ?? moment.from;
    if (kind !== undefined) return { kind, who, what: moment.text.split(' > ')[1] };
  }
  return undefined;
}

function workOf(who: string, { log }: Seen, fresh: readonly Moment[]): News {
  if (fresh.some(isElection)) return { kind: 'elected', who };
  const last = log.at(-1);
  const cell = last?.cells.find((each) => each.who === who);
  const what = cell?.accepted?.command;
  if (what === undefined || what === 'NOOP') return { kind: 'leads', who };
  if (last?.chosen !== what) return { kind: 'proposes', who, what };
  const isFresh = fresh.some(({ chosen }) => chosen === what);
  return isFresh ? { kind: 'chosen', who, what } : { kind: 'leads', who };
}

function isElection({ why }: Moment): boolean {
  return ELECTIONS.has(why.name);
}
