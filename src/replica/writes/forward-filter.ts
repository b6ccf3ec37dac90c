/**
 * Accepts each forwarded command only once in a ballot. The sender repeats a `forward` that gets no
 * answer, and the network may repeat messages, even much later. So a `forward` names the ballot of
 * the leader that it is meant for, and a leader ignores those of other ballots. Within its ballot,
 * it remembers which command ids it has accepted, and which of them it has refused.
 */
import type { CommandId } from '../../kv/command-id.ts';
import type { NotDoneReason } from '../outcomes.ts';

/** How many command ids are remembered per sender. Older ids are treated as duplicates. */
const REMEMBERED = 65_536;
/** The length of the boot nonce in a command id. The counter follows. */
const BOOT_DIGITS = 16;

interface Taken {
  highest: number;
  readonly counters: Set<number>;
}

export class ForwardFilter {
  readonly #taken = new Map<string, Taken>();
  readonly #refused = new Map<CommandId, NotDoneReason>();

  /** Forgets all command ids. Safe in a new ballot, since forwards for older ones are ignored. */
  clear(): void {
    this.#taken.clear();
    this.#refused.clear();
  }

  /** Remembers a refusal so that it can be resent. Unlike a result, it never appears in the log. */
  refuse(id: CommandId, reason: NotDoneReason): void {
    if (this.#refused.size >= REMEMBERED) this.#refused.clear();
    this.#refused.set(id, reason);
  }

  refusalOf(id: CommandId): NotDoneReason | undefined {
    return this.#refused.get(id);
  }

  /** Records a command id. Returns false for a duplicate, or for one that is too old to tell. */
  take(id: CommandId): boolean {
    const boot = id.slice(0, BOOT_DIGITS);
    const counter = Number.parseInt(id.slice(BOOT_DIGITS), 16);
    const taken = this.#taken.get(boot) ?? { highest: 0, counters: new Set<number>() };
    this.#taken.set(boot, taken);
    if (counter <= taken.highest - REMEMBERED || taken.counters.has(counter)) return false;
    taken.counters.add(counter);
    taken.highest = Math.max(taken.highest, counter);
    if (taken.counters.size > 2 * REMEMBERED) forgetOld(taken);
    return true;
  }
}

function forgetOld(taken: Taken): void {
  for (const counter of taken.counters) {
    if (counter <= taken.highest - REMEMBERED) taken.counters.delete(counter);
  }
}

/** A unique id: a random nonce, drawn when the replica started, and a counter. */
export function commandId(bootNonce: string, counter: number): CommandId {
  return bootNonce + counter.toString(16).padStart(BOOT_DIGITS, '0');
}
