/**
 * The state's meta record: its slot and revision. Written in the same batch as the changes it
 * covers.
 */
import { crc32 } from 'node:zlib';
import { z } from 'zod';
import type { DeferredWrites } from '../../kv/deferred-writes.ts';
import { decodeItem, encodeItem, type Item } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import { type LeaseTimers, NO_TIMERS } from '../../kv/leases/lease-timers.ts';
import { unprefixed, systemKey } from '../../kv/system-records.ts';
import { assert } from '../../runtime/assert.ts';
import { type Ballot, ZERO_BALLOT } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Membership } from '../../paxos/membership.ts';
import { ContentSum } from './content-sum.ts';
import { asBuffer, UINT32_BYTES } from '../database/bytes.ts';
import type { DatabaseWrite } from '../database/database.ts';
import { membershipSchema } from '../directory/membership-record.ts';
import type { StoredLineage } from './lineage.ts';
import type { Noted, StateChange } from './state.ts';
import { encodeTimers, withEncoded } from './timer-bytes.ts';
import { DamagedStateError, ForeignStateError } from '../database/storage-error.ts';

export const META_KEY: Buffer = Buffer.from('m');

/** Deferred writes (kv/deferred-writes.ts), plus their contribution to the state hash. */
export interface WaitingWrites extends DeferredWrites {
  /** Checksum of all writes deferred since the last revision (content-sum.ts). */
  readonly sum: string;
}

export interface StateMeta {
  readonly appliedUpTo: Slot;
  readonly revision: number;
  /** Cluster time of the last applied slot. */
  readonly timeMs: number;
  /**
   * The highest ballot in a leader's no-op in this epoch. Write batches stamped with a lower ballot
   * are skipped (applier/stamp.ts).
   */
  readonly ballot: Ballot;
  /** The membership set by the last applied reconfiguration, or `undefined` if there was none. */
  readonly membership: Membership | undefined;
  /** The first slot of the epoch that slot `appliedUpTo` + 1 belongs to. */
  readonly epochFrom: Slot;
  /** The oldest readable revision. Earlier history may have been deleted. */
  readonly oldestRevision: number;
  /** Total size of the superseded items that are kept. */
  readonly historyBytes: number;
  /** Sum of the digests of all current items: 16 hex digits, or 32 in an old backup. */
  readonly contentSum: string;
  /**
   * The slot at which this state was installed from a peer, or 0. The log need not have the slots
   * up to it.
   */
  readonly base: Slot;
  /** Writes to system keys that are deferred until the next revision. Absent if there are none. */
  readonly waiting?: WaitingWrites;
  /** The chained hash of the applied slots. An old state has none. */
  readonly lineage?: StoredLineage | undefined;
  /** The checksum of the leases' timers. Absent if there are none. */
  readonly timerSum?: number | undefined;
  /**
   * The timers themselves. An engine keeps them apart from its meta record, so they are absent here
   * until `withTimers` has added them.
   */
  readonly timers?: LeaseTimers | undefined;
}

/** The replica that the state belongs to. */
export interface StateIdentity {
  readonly clusterId: string;
  readonly replicaId: number;
  readonly incarnation: string;
}

export const EMPTY_META: StateMeta = {
  appliedUpTo: 0,
  revision: 0,
  timeMs: 0,
  ballot: ZERO_BALLOT,
  membership: undefined,
  epochFrom: 1,
  oldestRevision: 0,
  historyBytes: 0,
  contentSum: new ContentSum().hex,
  base: 0,
};

const count = z.int().nonnegative();
const chainedHash = z.strictObject({ slot: count, hash: count });
const schema = z.strictObject({
  clusterId: z.string(),
  replicaId: count,
  incarnation: z.string(),
  appliedUpTo: count,
  revision: count,
  timeMs: z.number(),
  ballot: z.strictObject({ round: count, leader: count }),
  membership: membershipSchema.optional(),
  epochFrom: count,
  oldestRevision: count,
  historyBytes: count,
  contentSum: z.string().regex(/^([0-9a-f]{16}){1,2}$/),
  base: count,
  lineage: chainedHash.extend({ runs: z.array(chainedHash), origin: z.string() }).optional(),
  timerSum: count.optional(),
  timers: z.base64().optional(),
  waiting: z
    .strictObject({
      answers: count,
      sum: z.string().regex(/^[0-9a-f]{32}$/),
      /** Names of system keys and their items in base64. `null` means that the key is deleted. */
      writes: z.array(z.tuple([z.base64(), z.base64().nullable()])),
    })
    .exactOptional(),
});

/** The metadata after applying a slot. Leaves the state checksum and history fields unchanged. */
export function metaAfter(last: StateMeta, change: StateChange): StateMeta {
  const { ballot, membership, noted, revisions, slot, timeMs } = change;
  const { waiting: before, ...meta } = last;
  let { revision } = meta;
  for (const step of revisions) {
    const isRaised = change.isCompaction === true && step.revision > revision;
    assert(step.revision === revision + 1 || isRaised, 'revisions have no gaps, unless raised');
    revision = step.revision;
  }
  const waiting = waitingAfter(revisions.length === 0 ? before : undefined, noted, revision);
  return {
    ...meta,
    ...(waiting === undefined ? {} : { waiting }),
    ...(change.timers === undefined || change.timers === (last.timers ?? NO_TIMERS)
      ? {}
      : timerFields(change.timers)),
    lineage: change.lineage,
    appliedUpTo: slot,
    revision,
    timeMs: Math.max(timeMs, last.timeMs),
    ballot: ballot ?? last.ballot,
    membership: membership ?? last.membership,
    epochFrom: membership === undefined ? last.epochFrom : slot + 1,
  };
}

export function timerFields(timers: LeaseTimers): Pick<StateMeta, 'timers' | 'timerSum'> {
  const isEmpty = timers.size === 0;
  return { timers: isEmpty ? undefined : timers, timerSum: isEmpty ? undefined : timers.sum };
}

/** Adds the timers that were stored apart, if any were. Throws a `DamagedStateError`. */
export function withTimers(meta: StateMeta, apart = NO_TIMERS): StateMeta {
  const fields = timerFields(meta.timers ?? apart);
  if (fields.timerSum !== meta.timerSum)
    throw new DamagedStateError("the timers of the state's leases", 'their checksum is wrong');
  return fields.timers === undefined ? meta : { ...meta, ...fields };
}

const GONE = new Uint8Array();

function waitingAfter(
  before: WaitingWrites | undefined,
  noted: Noted | undefined,
  revision: number,
): WaitingWrites | undefined {
  if (noted === undefined || noted.writes.length === 0) return before;
  const writes = new Map(before?.writes);
  const sum = new ContentSum(before?.sum);
  for (const { item, key } of noted.writes) {
    assert(
      item === undefined || item.revision === revision + 1,
      'a deferred write has the next revision',
    );
    writes.set(key, item);
    sum.add(summedKey(key), item === undefined ? GONE : encodeItem(item));
  }
  return { answers: (before?.answers ?? 0) + noted.answers, sum: sum.hex, writes };
}

/** Encodes a system key for the checksum of deferred writes, which stored states depend on. */
function summedKey(key: Key): Buffer {
  return Buffer.from(`j${unprefixed(key).replaceAll('\0', '\0\xff')}\0\x01\xff`, 'latin1');
}

/** The metadata fields that are included in the state hash, as JSON. */
export function hashedMeta(meta: StateMeta): readonly unknown[] {
  const { ballot, epochFrom, membership, revision, timeMs, timerSum, waiting } = meta;
  const sums = [waiting?.sum, timerSum].filter((sum) => sum !== undefined);
  return [revision, timeMs, ballot, membership?.epoch ?? 0, epochFrom, ...sums];
}

/** Advances the metadata to `revision`, and moves its deferred writes to `revision + 1`. */
export function metaAt(meta: StateMeta, revision: number): StateMeta {
  const { waiting, ...rest } = meta;
  if (waiting === undefined) return { ...rest, revision };
  const next = revision + 1;
  const writes = Array.from(waiting.writes, ([key, item]): [Key, Item | undefined] => [
    key,
    item === undefined ? undefined : { ...item, revision: next },
  ]);
  return { ...rest, revision, waiting: { ...waiting, writes: new Map(writes) } };
}

export function writeMeta(identity: StateIdentity, meta: StateMeta): DatabaseWrite {
  const { clusterId, replicaId, incarnation } = identity;
  const { waiting, ...rest } = meta;
  const waits = waiting === undefined ? {} : { waiting: waitingJson(waiting) };
  const timers = meta.timers && encodeTimers(meta.timers.slice()).toString('base64');
  const json = JSON.stringify({ clusterId, replicaId, incarnation, ...rest, ...waits, timers });
  return { key: META_KEY, value: sealRecord(META_KEY, Buffer.from(json)) };
}

function waitingJson({ answers, sum, writes }: WaitingWrites): z.infer<typeof schema>['waiting'] {
  const all = Array.from(writes, ([key, item]): [string, string | null] => [
    Buffer.from(unprefixed(key), 'latin1').toString('base64'),
    item === undefined ? null : Buffer.from(encodeItem(item)).toString('base64'),
  ]);
  return { answers, sum, writes: all };
}

function parseWaiting({
  answers,
  sum,
  writes,
}: NonNullable<z.infer<typeof schema>['waiting']>): WaitingWrites {
  const all = writes.map(([name, item]): [Key, Item | undefined] => [
    systemKey(Buffer.from(name, 'base64').toString('latin1')),
    item === null ? undefined : decodeItem(Buffer.from(item, 'base64')),
  ]);
  return { answers, sum, writes: new Map(all) };
}

const NAME = "the state's meta record";

/** Parses a meta record without checking which replica owns it. Throws a `DamagedStateError`. */
export function parseMeta(stored: Uint8Array): {
  readonly identity: StateIdentity;
  readonly meta: StateMeta;
} {
  const json: unknown = JSON.parse(openRecord(META_KEY, stored, NAME).toString());
  const parsed = schema.safeParse(json);
  if (!parsed.success) throw new DamagedStateError(NAME, z.prettifyError(parsed.error));
  const { clusterId, replicaId, incarnation, timers, waiting, ...meta } = parsed.data;
  const identity = { clusterId, replicaId, incarnation };
  const waits = waiting === undefined ? {} : { waiting: parseWaiting(waiting) };
  const table = timers && { timers: withEncoded(NO_TIMERS, Buffer.from(timers, 'base64')) };
  return { identity, meta: { ...meta, membership: meta.membership, ...waits, ...table } };
}

/**
 * Parses this replica's meta record. Throws a `DamagedStateError`, or a `ForeignStateError` if the
 * state belongs to another replica.
 */
export function readMeta(identity: StateIdentity, stored: Uint8Array): StateMeta {
  const { identity: found, meta } = parseMeta(stored);
  checkOwner(identity, found);
  return meta;
}

/** Throws a `ForeignStateError` if the state that was found belongs to another replica. */
export function checkOwner(identity: StateIdentity, found: StateIdentity): void {
  const { clusterId, replicaId, incarnation } = found;
  const isOurs =
    clusterId === identity.clusterId &&
    replicaId === identity.replicaId &&
    incarnation === identity.incarnation;
  if (!isOurs) throw new ForeignStateError(replicaId, incarnation, clusterId);
}

/** The value of a record: a checksum followed by `content`. */
export function sealRecord(recordKey: Uint8Array, content: Uint8Array): Buffer {
  const value = Buffer.allocUnsafe(UINT32_BYTES + content.length);
  value.writeUInt32BE(crc32(content, crc32(recordKey)), 0);
  value.set(content, UINT32_BYTES);
  return value;
}

/** Verifies a record and returns its content without copying. Throws a `DamagedStateError`. */
export function openRecord(recordKey: Uint8Array, stored: Uint8Array, record: string): Buffer {
  const value = asBuffer(stored);
  const content = value.subarray(UINT32_BYTES);
  if (value.length < UINT32_BYTES || crc32(content, crc32(recordKey)) !== value.readUInt32BE(0)) {
    throw new DamagedStateError(record, 'its checksum is wrong');
  }
  return content;
}
