/** Takes a backup from a replica, as `GET /v1/snapshot` does, and decodes its keys. */
import type { Backup } from '../../../../src/replica/state/backup.ts';
import type { Item } from '../../../../src/kv/item.ts';
import { isSystemKey } from '../../../../src/kv/system-records.ts';
import type { Slot } from '../../../../src/paxos/command.ts';
import { EngineItems } from '../../../../src/storage/engine/engine-items.ts';
import { decodeRecords } from '../../../../src/storage/state/snapshot-chunk.ts';
import { META_KEY } from '../../../../src/storage/state/state-meta.ts';
import type { Ghost } from '../ghost/ghost.ts';
import { check } from '../ghost/invariant.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import { isSameItem } from '../clients/equality.ts';

/** The default of `timing.requestMs`. */
const DEADLINE_MS = 5_000;

export interface TakenBackup {
  readonly slot: Slot;
  readonly items: ReadonlyMap<string, Item>;
}

/** `done` gets the reason if there is no backup, and nothing if the replica crashes. */
export function takeBackup(
  { host }: SimulatedReplica,
  done: (backup: TakenBackup | string) => void,
): void {
  host?.backup({ deadlineMs: DEADLINE_MS }, (outcome) => {
    if (outcome.type !== 'backup') return done(outcome.reason);
    const { slot } = outcome.backup;
    readAll(outcome.backup, [], (all) => done(all ? { slot, items: itemsOf(all) } : 'unreadable'));
  });
}

/** `acknowledged`: the highest slot that a client knew of when the backup was requested. */
export function checkBackup(
  { log }: Ghost,
  { items, slot }: TakenBackup,
  acknowledged: Slot,
): void {
  check(slot >= acknowledged, 'B3: a backup has every acknowledged write', `slot ${slot}`);
  const revision = log.resultOf(slot)?.revision ?? 0;
  for (const key of new Set([...items.keys(), ...log.model.keysAt(revision, '', undefined)])) {
    const isRight = isSameItem(items.get(key), log.model.itemAt(key, revision));
    check(isRight, 'B1: a backup is the state of its slot', `${key} at slot ${slot}`);
  }
}

export function readAll(
  backup: Backup,
  pieces: Buffer[],
  done: (pieces?: readonly Buffer[]) => void,
): void {
  backup.next((error, piece) => {
    if (piece !== undefined) return readAll(backup, [...pieces, Buffer.from(piece)], done);
    backup.close();
    done(error === undefined ? pieces : undefined);
  });
}

/** The product's reader is asynchronous. Here each piece after the header is one whole frame. */
function itemsOf([, ...frames]: readonly Buffer[]): TakenBackup['items'] {
  const records = frames
    .flatMap((frame) => decodeRecords(frame.subarray(4, 4 + frame.readUInt32BE())) ?? [])
    .filter(([key]) => !META_KEY.equals(key));
  const decoder = new EngineItems();
  const entries = records.flatMap((record) => decoder.take(record) ?? []);
  return new Map(entries.flatMap(({ item, key }) => (isSystemKey(key) ? [] : [[key, item]])));
}
