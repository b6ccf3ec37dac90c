/**
 * The record of the last good backup, overall and for each scheduled destination. It is part of the
 * replicated state, so every replica can raise the alarm when backups stop, also after a restart.
 *
 *   B  wallMs  everyMs
 *   D  for each destination: name  isGood  wallMs  everyMs
 */
import type { Applied, Moment, View } from './apply-context.ts';
import { ByteReader, type ByteSink, written } from './bytes.ts';
import type { Item } from './item.ts';
import { type Key, keyFromText } from './key.ts';
import { systemItem, systemKey } from './system-records.ts';

export interface LastBackup {
  /**
   * The backup has every write that was acknowledged before this time, in ms since 1970. It is 0
   * from a restore until the next backup.
   */
  readonly wallMs: number;
  /** How soon the next backup is expected; 0 if it has no schedule. */
  readonly everyMs: number;
}

export interface Destination extends LastBackup {
  /** In UTF-8, with one character per byte, like a key. */
  readonly name: string;
  /** Whether it has had a good backup. If not, `wallMs` is the time of its first attempt. */
  readonly isGood: boolean;
}

const EVENTS = ['expected', 'good', 'retired'] as const;

interface DestinationEvent {
  readonly name: string;
  readonly event: (typeof EVENTS)[number];
}

/** Records a good backup, or another event of a destination. It creates no revision. */
export interface RecordBackup extends LastBackup {
  readonly type: 'recordBackup';
  readonly destination?: DestinationEvent;
}

export const LAST_BACKUP_KEY: Key = systemKey('B');
export const DESTINATIONS_KEY: Key = systemKey('D');
export const MAX_DESTINATIONS = 64;
export const MAX_DESTINATION_BYTES = 256;

/** What is wrong with a text as a destination's name, which every reader of the cluster sees. */
export function destinationProblem(name: string): string | undefined {
  const bytes = keyFromText(name)?.length ?? 0;
  if (bytes === 0 || bytes > MAX_DESTINATION_BYTES || /\p{Cc}/u.test(name))
    return `must be 1 to ${MAX_DESTINATION_BYTES} bytes of text, without control characters`;
  return /:\/\/([^/]*@|.*\?)/.test(name)
    ? 'may hold credentials: leave out the user, the password and the query of the URL'
    : undefined;
}

function writeLastBackup(sink: ByteSink, { everyMs, wallMs }: LastBackup): void {
  sink.writeCount(wallMs);
  sink.writeCount(everyMs);
}

function readLastBackup(reader: ByteReader): LastBackup {
  return { wallMs: reader.readCount(), everyMs: reader.readCount() };
}

export function writeRecordBackup(sink: ByteSink, operation: RecordBackup): void {
  writeLastBackup(sink, operation);
  if (operation.destination === undefined) return;
  sink.writeString(operation.destination.name);
  sink.writeByte(EVENTS.indexOf(operation.destination.event));
}

export function readRecordBackup(reader: ByteReader, hasDestination: boolean): RecordBackup {
  const operation = { type: 'recordBackup', ...readLastBackup(reader) } as const;
  if (!hasDestination) return operation;
  const name = reader.readString(MAX_DESTINATION_BYTES);
  const event = EVENTS[reader.readByte()] ?? reader.refuse('unknown event of a destination');
  return { ...operation, destination: { name, event } };
}

export function encodeLastBackup(backup: LastBackup): Uint8Array {
  return written((sink) => writeLastBackup(sink, backup));
}

export function lastBackupIn(item: Item): LastBackup {
  return readLastBackup(new ByteReader(item.value, 'record of the last backup'));
}

function encodeDestinations(destinations: readonly Destination[]): Uint8Array {
  return written((sink) => {
    for (const destination of destinations) {
      sink.writeString(destination.name);
      sink.writeByte(Number(destination.isGood));
      writeLastBackup(sink, destination);
    }
  });
}

export function destinationsIn(item: Item | undefined): readonly Destination[] {
  if (item === undefined) return [];
  const reader = new ByteReader(item.value, 'list of backup destinations');
  const destinations: Destination[] = [];
  while (reader.remaining > 0) {
    const name = reader.readString(MAX_DESTINATION_BYTES);
    destinations.push({ name, isGood: reader.readFlag(), ...readLastBackup(reader) });
  }
  return destinations;
}

/** Whether the cluster's last backup is the one that went to this destination. */
export function isLastOf(destination: Destination, last: LastBackup): boolean {
  return destination.isGood && destination.wallMs === last.wallMs;
}

export function applyRecordBackup(
  view: Pick<View, 'item'>,
  operation: RecordBackup,
  { revision }: Moment,
): Applied {
  const records = recordsAfter(view, operation);
  if (typeof records === 'string') return { writes: [], answer: { type: records, revision } };
  const deferred = Array.from(records, ([key, value]) => ({
    key,
    item: systemItem(view.item(key), value, revision + 1),
  }));
  return { writes: [], deferred, answer: { type: 'hasRevision', revision } };
}

function recordsAfter(
  view: Pick<View, 'item'>,
  { destination, everyMs, wallMs }: RecordBackup,
): ReadonlyMap<Key, Uint8Array> | 'destinationAbsent' | 'tooManyDestinations' {
  const records = new Map<Key, Uint8Array>();
  const isGood = destination === undefined || destination.event === 'good';
  if (isGood) records.set(LAST_BACKUP_KEY, encodeLastBackup({ wallMs, everyMs }));
  if (destination === undefined) return records;
  const { event, name } = destination;
  const all = destinationsIn(view.item(DESTINATIONS_KEY));
  const before = all.find((one) => one.name === name);
  const others = all.filter((one) => one !== before);
  if (event === 'retired') {
    if (before === undefined) return 'destinationAbsent';
    // The backup still counts, but its schedule would keep the alarm on.
    const last = view.item(LAST_BACKUP_KEY);
    if (last !== undefined && isLastOf(before, lastBackupIn(last)))
      records.set(LAST_BACKUP_KEY, encodeLastBackup({ wallMs: before.wallMs, everyMs: 0 }));
    return records.set(DESTINATIONS_KEY, encodeDestinations(others));
  }
  if (others.length >= MAX_DESTINATIONS) return 'tooManyDestinations';
  // A new attempt keeps the time, or a service that restarts for ever would never be overdue.
  const next = isGood || before === undefined ? { name, isGood, wallMs } : before;
  return records.set(DESTINATIONS_KEY, encodeDestinations([...others, { ...next, everyMs }]));
}
