/**
 * Deduplicates writes during recovery. After a leader change, a write is resubmitted with the same
 * id, and a `NOOP` invalidates its first attempt (applier/stamp.ts). If that `NOOP` is lost,
 * or its slot is recovered with another command, both attempts look valid. So after an uncertain
 * slot, each write id is applied only once.
 */
import { ballotOfBatch, encodeBatch } from '../kv/batch-codec.ts';
import { decodeCommand } from '../kv/command-codec.ts';
import type { CommandId } from '../kv/command-id.ts';
import type { Ballot } from '../paxos/ballot.ts';
import type { Command } from '../paxos/command.ts';
import { commandsToApply } from '../applier/applier.ts';

export class RepeatedWrites {
  readonly #applied = new Set<CommandId>();

  /** Removes already applied writes from a batch. `mark` is the highest applied leader ballot. */
  without(command: Command, mark: Ballot): Command {
    const ballot = command.type === 'batch' ? ballotOfBatch(command.bytes) : undefined;
    if (command.type !== 'batch' || ballot === undefined) return command;
    const fresh = commandsToApply(command, mark).filter((bytes) => {
      const { id } = decodeCommand(bytes);
      return !this.#applied.has(id) && this.#applied.add(id);
    });
    return { ...command, bytes: encodeBatch(fresh, ballot) };
  }
}
