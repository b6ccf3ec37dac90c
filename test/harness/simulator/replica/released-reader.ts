/**
 * I27: a replica of an older version never receives anything that it does not know: no message,
 * command, answer, snapshot or record on its own disk. It would refuse it or crash.
 */
import { decodeBatch } from '../../../../src/kv/batch-codec.ts';
import { decodeCommand } from '../../../../src/kv/command-codec.ts';
import type { Command } from '../../../../src/paxos/command.ts';
import { newestLevelOf } from '../../../../src/levels/level-versions.ts';
import { DamagedStateError } from '../../../../src/storage/database/storage-error.ts';
import type { RecoveredLog } from '../../../../src/storage/log/acceptor-log.ts';
import { decodeRecords } from '../../../../src/storage/state/snapshot-chunk.ts';
import { META_KEY, openRecord } from '../../../../src/storage/state/state-meta.ts';
import type { PeerMessage } from '../../../../src/transport/messages/messages.ts';
import type { ChosenResponse, SnapshotResponse } from '../../../../src/transport/network.ts';
import { violate } from '../ghost/invariant.ts';
import { RELEASED_VERSIONS, type ReleasedVersion, unknownIn } from './released-shapes.ts';

/**
 * The first bytes of a state's records: changes, clients' items, system items, and the progress.
 */
const STATE_TAGS: ReadonlySet<number | undefined> = new Set([0x68, 0x69, 0x6a, 0x6d]);
/** The record with the value of a long item, since version 0.2.0. */
const LONG_ITEM_TAG = 0x76;
/** The entries of an engine's snapshot: its start, items, and changes. */
const ENGINE_TAGS: ReadonlySet<number | undefined> = new Set([0x61, 0x62, 0x63]);
/** The summary of old deletions in an engine's snapshot, since version 0.6.0. */
const DELETIONS_TAG = 0x64;

/** Undefined for the present version. */
export function readerOf(version: string): ReleasedReader | undefined {
  const released = RELEASED_VERSIONS.find((one) => one === version);
  return released === undefined ? undefined : new ReleasedReader(released);
}

export class ReleasedReader {
  /** Commands that were checked before. */
  readonly #known = new WeakSet<Command>();
  readonly #version: ReleasedVersion;

  constructor(version: ReleasedVersion) {
    this.#version = version;
  }

  get knowsEngine(): boolean {
    return newestLevelOf(this.#version) >= 4;
  }

  /** `place` is the first word of a line in `released-shapes.ts`. */
  knows(place: string, value: unknown): void {
    const unknown = unknownIn(place, value, this.#version);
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
      if (key[0] === LONG_ITEM_TAG && this.#version !== '0.1.0') continue;
      if (this.knowsEngine && ENGINE_TAGS.has(key[0])) continue;
      if (key[0] === DELETIONS_TAG && newestLevelOf(this.#version) >= 6) continue;
      if (!STATE_TAGS.has(key[0])) refused(`a record of a state that begins with ${key[0]}`);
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
