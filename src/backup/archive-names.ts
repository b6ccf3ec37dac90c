/**
 * The names of an archive's files (docs/internals/archive-format.md). They say all that the writer
 * must know, because it cannot decrypt what it has stored.
 */
import type { Slot } from '../paxos/command.ts';
import type { StoredObject } from './stores/object-store.ts';

/** A moment that an archive has recorded. */
export interface Position {
  readonly slot: Slot;
  /** The store's revision after `slot`. May be too low if the archive writer was catching up. */
  readonly revision: number;
  /** A time on the leader's wall clock. */
  readonly wallMs: number;
  /** Identifies the history up to `slot` (`runAt` in lineage.ts). Absent without a lineage. */
  readonly run?: number | undefined;
  /** The SHA-256 of the slot's command, if it is known. */
  readonly digest?: string | undefined;
}

/** What a name can say. */
export interface Label extends Position {
  readonly first?: Slot | undefined;
  /** The size of the file when it was written. */
  readonly writtenBytes?: number | undefined;
  /** The cluster time at which a base was taken. */
  readonly clusterMs?: number | undefined;
}

/** An archive file: a base backup taken at `slot`, or a log file from `first` to `slot`. */
export interface Piece extends Label, StoredObject {
  readonly first: Slot;
}

const NAME =
  /\/(\d{16})(?:-from-(\d+))?-r(\d+)(?:-h(\d+))?(?:-d([\da-f]+))?(?:-b(\d+))?(?:-c(\d+))?-(\d{8}T\d{6}\.\d{3}Z)\.(?:log|backup\.gz|receipt|end)(?:\.age)?$/;

export function nameOf(label: Label): string {
  const { clusterMs, digest, first, revision, run, slot, wallMs, writtenBytes } = label;
  const fields = { 'from-': first, r: revision, h: run, d: digest, b: writtenBytes, c: clusterMs };
  const known = Object.entries(fields).filter(([, value]) => value !== undefined);
  const time = new Date(wallMs).toISOString().replaceAll(/[-:]/g, '');
  return [padded(slot), ...known.map((field) => field.join('')), time].join('-');
}

export function pieceOf({ bytes, name }: StoredObject): Piece | undefined {
  const [, slot, first = slot, revision, run, digest, written, clusterMs, time = ''] =
    NAME.exec(name) ?? [];
  const wallMs = parseCompactTime(time);
  if (Number.isNaN(wallMs)) return undefined;
  return {
    name,
    bytes,
    first: Number(first),
    slot: Number(slot),
    revision: Number(revision),
    wallMs,
    run: numberOf(run),
    digest,
    writtenBytes: numberOf(written),
    clusterMs: numberOf(clusterMs),
  };
}

export function parseCompactTime(time: string): number {
  return Date.parse(time.replace(/(....)(..)(..T..)(..)/, '$1-$2-$3:$4:'));
}

function numberOf(digits: string | undefined): number | undefined {
  return digits === undefined ? undefined : Number(digits);
}

/** Whether a file is known to have the size that it was written with. */
export function isComplete({ bytes, writtenBytes }: Piece): boolean {
  return bytes === writtenBytes;
}

export function padded(slot: Slot): string {
  return String(slot).padStart(16, '0');
}

export function momentText({ revision, wallMs }: Omit<Position, 'slot'>): string {
  return `revision ${revision} (${new Date(wallMs).toISOString()})`;
}
