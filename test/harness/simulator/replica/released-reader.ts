/**
 * I27: a replica of the last release never receives anything that it does not know: no message,
 * command, answer, snapshot or record on its own disk. It would refuse it or crash.
 */
import { decodeBatch } from '../../../../src/kv/batch-codec.ts';
import { decodeCommand } from '../../../../src/kv/command-codec.ts';
import type { Command } from '../../../../src/paxos/command.ts';
import { DamagedStateError } from '../../../../src/storage/database/storage-error.ts';
import type { RecoveredLog } from '../../../../src/storage/log/acceptor-log.ts';
import { decodeRecords } from '../../../../src/storage/state/snapshot-chunk.ts';
import { META_KEY, openRecord } from '../../../../src/storage/state/state-meta.ts';
import type { PeerMessage } from '../../../../src/transport/messages/messages.ts';
import type { ChosenResponse, SnapshotResponse } from '../../../../src/transport/network.ts';
import { violate } from '../ghost/invariant.ts';
import { RELEASED_VERSION, unknownIn } from './released-shapes.ts';

/** The first bytes of a snapshot's entries: its start, items, changes, and old deletions. */
const ENTRY_TAGS: ReadonlySet<number | undefined> = new Set([0x61, 0x62, 0x63, 0x64]);

/** Undefined for the present version. */
export function readerOf(version: string): ReleasedReader | undefined {
  return version === RELEASED_VERSION ? new ReleasedReader() : undefined;
}

export class ReleasedReader {
  /** Commands that were checked before. */
  readonly #known = new WeakSet<Command>();

  /** `place` is the first word of a line in `released-shapes.ts`. */
  knows(place: string, value: unknown): void {
    const unknown = unknownIn(place, value);
    if (unknown !== undefined) refused(unknown);
  }

  message(message: PeerMessage): void {
    this.knows('message', message);
    if (message.type === 'accept') this.#command(message.command);
    if (message.type === 'promise')
      for (const { command } of message.accepted) this.#command(command);
    if (message.type === 'forward') this.#clientCommand(message.command);
  }

  chosen(answer: ChosenResponse | undefined): void {
    this.knows('answer', answer);
    if (answer?.type !== 'chosenSlots') return;
    for (const { command } of answer.proposals) this.#command(command);
  }

  snapshot(answer: SnapshotResponse | undefined): void {
    this.knows('answer', answer);
    if (answer?.type !== 'snapshotChunk') return;
    // A chunk that was damaged in transfer is refused for that reason.
    for (const [key, value] of decodeRecords(answer.records) ?? []) {
      if (META_KEY.equals(key)) this.meta(value);
      else if (!ENTRY_TAGS.has(key[0]))
        refused(`an entry of a snapshot that begins with ${key[0]}`);
    }
  }

  /** The meta record of a state, as it is stored. One that is damaged is refused for that reason. */
  meta(stored: Uint8Array | undefined): void {
    if (stored === undefined) return;
    try {
      this.knows('meta', JSON.parse(openRecord(META_KEY, stored, 'the meta record').toString()));
    } catch (error) {
      if (!(error instanceof DamagedStateError)) throw error;
    }
  }

  /** Checks what an earlier life of the replica, perhaps of a later version, left on its disk. */
  disk({ proposals }: RecoveredLog): void {
    for (const { command } of proposals) this.#command(command);
  }

  #command(command: Command): void {
    if (this.#known.has(command)) return;
    this.#known.add(command);
    this.knows('command', command);
    if (command.type === 'batch')
      for (const bytes of decodeBatch(command.bytes)) this.#clientCommand(bytes);
  }

  #clientCommand(bytes: Uint8Array): void {
    this.knows('clientCommand', decodeCommand(bytes));
  }
}

function refused(what: string): never {
  return violate('I27: an old version receives only what it knows', what);
}
