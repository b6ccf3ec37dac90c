/**
 * What became of the commands that this replica has applied, for those who inspect the log. The
 * log has only what was asked: conditions, fences and quotas are checked when a slot is applied.
 * The results are kept in memory, and nothing is decided by them.
 */
import type { ActionResult, CommandAnswer, KeptAnswer, Replayed } from '../../kv/answer.ts';
import type { Slot } from '../../paxos/command.ts';

export type CommandResult =
  | { readonly type: 'done' }
  /** A transaction's guards did not hold, and its `else` branch has changed keys. */
  | { readonly type: 'elseDone' }
  /** A transaction's guards did not hold, and its `else` branch has changed nothing. */
  | { readonly type: 'elseUnchanged' }
  /** It only read, or found nothing to delete. */
  | { readonly type: 'unchanged' }
  /** A retry, which got the stored response of an earlier attempt. */
  | { readonly type: 'replayed' }
  /** Its batch was skipped, because a later leader had taken over (applier/stamp.ts). */
  | { readonly type: 'void' }
  | { readonly type: 'refused'; readonly answer: Exclude<CommandAnswer, Replayed> };

/** The results in one slot, by the position in its batch. */
export type SlotResults = (position: number) => CommandResult;

const DONE: CommandResult = { type: 'done' };
const VOID: CommandResult = { type: 'void' };

/** How many results other than `done` are kept. Beyond that, the oldest slots are forgotten. */
export const KEPT_RESULTS = 10_000;

export class CommandResults {
  /** The results that are not `done`. An empty map stands for a slot that applied no command. */
  readonly #slots = new Map<Slot, ReadonlyMap<number, CommandResult>>();
  #size = 0;
  #forgottenUpTo: Slot;
  #appliedUpTo: Slot;
  /** The slot that is being applied: how many answers it has had, and those that are not `done`. */
  #position = 0;
  #exceptions: Map<number, CommandResult> | undefined;

  constructor(appliedUpTo: Slot) {
    this.#forgottenUpTo = appliedUpTo;
    this.#appliedUpTo = appliedUpTo;
  }

  /** Takes the answers of the next slot, in the order of its commands. */
  answered(answer: CommandAnswer): void {
    const result = resultOf(answer);
    if (result !== DONE) (this.#exceptions ??= new Map()).set(this.#position, result);
    this.#position += 1;
  }

  applied(slot: Slot): void {
    const exceptions = this.#position === 0 ? new Map<number, CommandResult>() : this.#exceptions;
    this.#appliedUpTo = slot;
    this.#position = 0;
    this.#exceptions = undefined;
    if (exceptions === undefined) return;
    this.#slots.set(slot, exceptions);
    this.#size += Math.max(1, exceptions.size);
    if (this.#size > KEPT_RESULTS) this.#forgetOldest();
  }

  /** `undefined` if the slot is not applied yet, was applied before this start, or is forgotten. */
  of(slot: Slot): SlotResults | undefined {
    if (slot <= this.#forgottenUpTo || slot > this.#appliedUpTo) return undefined;
    const exceptions = this.#slots.get(slot);
    if (exceptions?.size === 0) return () => VOID;
    return (position) => exceptions?.get(position) ?? DONE;
  }

  /** Forgets a tenth at once, because finding a map's first entry is slow after many deletes. */
  #forgetOldest(): void {
    for (const [slot, { size }] of this.#slots) {
      if (this.#size <= KEPT_RESULTS * 0.9) return;
      this.#slots.delete(slot);
      this.#size -= Math.max(1, size);
      this.#forgottenUpTo = slot;
    }
  }
}

/** The answers that mean success, whatever their fields say. */
const SUCCESSES: ReadonlySet<string> = new Set<KeptAnswer['type']>([
  'put',
  'incremented',
  'leaseGranted',
  'leaseRenewed',
  'leaseRevoked',
  'lockHeld',
  'lockQueued',
  'lockLeft',
  'expired',
  'accessChanged',
  'quotaChanged',
  'compacted',
  'hasRevision',
]);

/** A result holds no value and no list, so that each takes little memory. */
function resultOf(answer: CommandAnswer): CommandResult {
  if (SUCCESSES.has(answer.type)) return DONE;
  if (answer.type === 'replayed') return { type: 'replayed' };
  if (answer.type === 'deleted') return answer.deleted > 0 ? DONE : { type: 'unchanged' };
  if (answer.type === 'guardsFailed') return { type: 'refused', answer: { ...answer, failed: [] } };
  if (answer.type !== 'transaction') return { type: 'refused', answer };
  const hasChanged = answer.results.some(isChange);
  if (answer.succeeded) return hasChanged ? DONE : { type: 'unchanged' };
  return { type: hasChanged ? 'elseDone' : 'elseUnchanged' };
}

function isChange(result: ActionResult): boolean {
  if (result.type === 'transaction') return result.results.some(isChange);
  if (result.type === 'deleted') return result.deleted > 0;
  return result.type === 'put' || result.type === 'incremented';
}
