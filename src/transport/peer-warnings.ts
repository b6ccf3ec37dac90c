/**
 * Warns the operator about incompatible peers, naming the peer, the cause and the fix. Each warning
 * is reported when it first occurs, periodically while it persists, and when it clears.
 */
import { type Notice, notice, type NoticeCode } from '../notices/notice.ts';
import { REFUSAL_STATUS, type RefusalReason } from './refusal.ts';
import type { Timers } from './timers.ts';

export interface PeerWarning {
  /** For example `replica 3 at http://10.0.0.3:7601 has another secret: ...`. */
  readonly text: string;
  readonly isOver: boolean;
}

/** A warning clears if its cause does not recur for this long. Peers retry every second. */
export const QUIET_MS = 10_000;
/** A persistent warning is repeated after this many `QUIET_MS` periods. */
const AGAIN_AFTER = 90;
/** Maximum active warnings. Anyone who reaches the peer port can cause one per source address. */
const MAX_WARNINGS = 32;

export class PeerWarnings {
  readonly #timers: Timers;
  readonly #report: (news: PeerWarning) => void;
  /** Active warnings, keyed by their message. */
  readonly #lasting = new Map<
    string,
    { warning: Notice; isSeen: boolean; cancelTimer: () => void }
  >();

  constructor(timers: Timers, report: (news: PeerWarning) => void) {
    this.#timers = timers;
    this.#report = report;
  }

  get all(): readonly Notice[] {
    return Array.from(this.#lasting.values(), ({ warning }) => warning);
  }

  /**
   * Warns about a rejected peer connection or message, unless the cause is transient. `who`
   * identifies the peer as far as it is known, as in `replica 3 at ADDRESS`.
   */
  note(who: string, reason: RefusalReason): void {
    const code = CODES[reason];
    if (code !== undefined) this.#raise(notice(code, { peer: who }));
  }

  /** Raises or refreshes a warning about the peer `who`. `what` states the problem and its fix. */
  say(who: string, what: string): void {
    this.#raise(notice('peer_connection_failed', { peer: who, detail: what }));
  }

  #raise(warning: Notice): void {
    const lasting = this.#lasting.get(warning.text);
    if (lasting !== undefined) lasting.isSeen = true;
    else if (this.#lasting.size < MAX_WARNINGS) this.#begin(warning);
  }

  close(): void {
    for (const { cancelTimer } of this.#lasting.values()) cancelTimer();
    this.#lasting.clear();
  }

  #begin(warning: Notice): void {
    const { text } = warning;
    const lasting = { warning, isSeen: false, cancelTimer: () => {} };
    let periods = 0;
    const plan = (): void => {
      lasting.cancelTimer = this.#timers.after(QUIET_MS, () => {
        periods += 1;
        if (!lasting.isSeen) return this.#end(text);
        lasting.isSeen = false;
        if (periods % AGAIN_AFTER === 0) this.#report({ text, isOver: false });
        return plan();
      });
    };
    this.#lasting.set(text, lasting);
    this.#report({ text, isOver: false });
    plan();
  }

  #end(text: string): void {
    this.#lasting.delete(text);
    this.#report({ text, isOver: true });
  }
}

type PeerCode = Exclude<
  Extract<NoticeCode, `peer_${string}`>,
  'peer_old_secret' | 'peer_connection_failed'
>;

const CODES: { readonly [Reason in RefusalReason]?: PeerCode } = {
  badMac: 'peer_other_secret',
  needsTls: 'peer_needs_tls',
  badCertificate: 'peer_refuses_certificate',
  badVersion: 'peer_other_version',
  badMessage: 'peer_other_version',
  wrongCluster: 'peer_other_cluster',
  wrongDestination: 'peer_unexpected',
  noRoute: 'peer_unexpected',
};

/** Finds out from a response why the server at a peer's address refused our stream. */
export function refusalIn(status: number, body: string): RefusalReason | undefined {
  for (const [reason, of] of REASONS) {
    if (status === of && body.includes(`"reason":"${reason}"`)) return reason;
  }
  // Some other server answered, not a peer port.
  return status === 404 || status === 405 ? 'noRoute' : undefined;
}

function isReason(text: string): text is RefusalReason {
  return text in REFUSAL_STATUS;
}

const REASONS = Object.keys(REFUSAL_STATUS)
  .filter(isReason)
  .map((reason) => [reason, REFUSAL_STATUS[reason]] as const);
