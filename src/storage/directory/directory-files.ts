/**
 * The format of the small JSON files in a data directory:
 *
 *   identity.json   the replica id, and the incarnation drawn when the directory was created
 *   genesis.json    the cluster's first membership, as this replica accepted it
 *   suspect.json    present if votes may have been forgotten here
 *   next-incarnation.json   the incarnation in which a suspect asks to rejoin (incarnation.ts)
 *   state.json      the number of the state's directory, once a state was installed from a peer
 *   diverged.json   the slot at which this replica contradicts the cluster (diverged-data.ts)
 *   fenced.json     present if a recovery made another cluster from this directory
 *
 * Each file has a format version and a checksum. A file that was edited or damaged is refused.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { NOTICE } from '../../notices/notice-schema.ts';
import { because, type Notice, notice } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import {
  FIRST_LEVEL,
  type Level,
  levelOf,
  NEWEST_LEVEL,
  OLDEST_SERVED_LEVEL,
} from '../../paxos/cluster-level.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Epoch, Incarnation, Membership } from '../../paxos/membership.ts';
import { membershipSchema, orderedMembership } from './membership-record.ts';
import { OtherFormatError, StorageError } from '../database/storage-error.ts';

/**
 * The first directory format version. Each cluster level has its own, which stops older releases
 * from opening a log and state that they cannot read.
 */
const FIRST_FORMAT = 5;
const NEWEST_FORMAT = formatOf(NEWEST_LEVEL);

function formatOf(level: Level): number {
  return FIRST_FORMAT + level - FIRST_LEVEL;
}

export interface DirectoryIdentity {
  readonly replicaId: ReplicaId;
  readonly incarnation: Incarnation;
}

/** The content of `fenced.json`: which cluster was recovered from this directory, and when. */
export interface Decommission {
  readonly clusterId: string;
  /** Time of the recovery in ISO 8601, by the local clock. */
  readonly at: string;
}

/**
 * The new data directory id with which a replica that may have lost votes asks to rejoin, and the
 * membership that readmits it (`null` until there is one).
 */
export interface NextIncarnation {
  readonly incarnation: Incarnation;
  readonly membership: Membership | null;
}

/** The content of `diverged.json`. */
export interface DivergenceMark {
  /** The replica may run again only on a peer's state that includes this slot. */
  readonly slot: Slot;
  /** Present if the replica has lost a fork: the epoch of the majority's timeline after `slot`. */
  readonly epoch?: Epoch;
}

const hexId = z.string().regex(/^[0-9a-f]{32}$/);
const positive = z.int().positive();

const identitySchema = z.strictObject({ replicaId: positive, incarnation: hexId });

const stateNumberSchema = z.strictObject({ number: positive });

const divergedSchema = z.strictObject({
  slot: z.int().nonnegative(),
  epoch: positive.exactOptional(),
});

const suspicionSchema = z.strictObject({ reason: z.string(), reasonCode: NOTICE.optional() });

const nextIncarnationSchema = z.strictObject({
  incarnation: hexId,
  membership: membershipSchema.nullable(),
});

const decommissionSchema = z.strictObject({ clusterId: hexId, at: z.string() });

const envelopeSchema = z.object({
  format: z.int(),
  checksum: z.string().optional(),
  content: z.unknown(),
});

/** Serializes `identity.json`. The known cluster `level` determines its format version. */
export function identityText(
  identity: DirectoryIdentity,
  level: Level = OLDEST_SERVED_LEVEL,
): string {
  const { replicaId, incarnation } = identity;
  return wrap({ replicaId, incarnation }, formatOf(level));
}

export function parseIdentity(path: string, text: string): DirectoryIdentity {
  return unwrap(path, text, identitySchema);
}

/** The cluster level that the format of a valid `identity.json` stands for. */
export function levelOfIdentity(text: string): Level {
  return envelopeSchema.parse(JSON.parse(text)).format - FIRST_FORMAT + FIRST_LEVEL;
}

/** Serializes `genesis.json` canonically, so that equal memberships produce equal strings. */
export function genesisText(membership: Membership): string {
  return wrap(orderedMembership(membership), formatOf(levelOf(membership)));
}

export function parseGenesis(path: string, text: string): Membership {
  return unwrap(path, text, membershipSchema);
}

export function suspicionText(reason: Notice): string {
  return wrap(because(reason));
}

/** Parses the reason from `suspect.json`. A damaged file still marks the replica as suspect. */
export function parseSuspicion(path: string, text: string): Notice {
  try {
    const { reason, reasonCode } = unwrap(path, text, suspicionSchema);
    return reasonCode ?? notice('other', { detail: reason });
  } catch (error) {
    if (error instanceof StorageError) return notice('cause_unreadable', { file: path });
    throw error;
  }
}

export function nextIncarnationText({ incarnation, membership }: NextIncarnation): string {
  const format = formatOf(membership === null ? FIRST_LEVEL : levelOf(membership));
  const ordered = membership === null ? null : orderedMembership(membership);
  return wrap({ incarnation, membership: ordered }, format);
}

export function parseNextIncarnation(path: string, text: string): NextIncarnation {
  return unwrap(path, text, nextIncarnationSchema);
}

export function decommissionText({ at, clusterId }: Decommission): string {
  return wrap({ clusterId, at });
}

export function parseDecommission(path: string, text: string): Decommission {
  return unwrap(path, text, decommissionSchema);
}

export function stateNumberText(number: number): string {
  return wrap({ number });
}

export function parseStateNumber(path: string, text: string): number {
  return unwrap(path, text, stateNumberSchema).number;
}

export function divergenceText(mark: DivergenceMark): string {
  return wrap(mark);
}

export function parseDivergence(path: string, text: string): DivergenceMark {
  return unwrap(path, text, divergedSchema);
}

function wrap(content: object, format: number = FIRST_FORMAT): string {
  const file = { format, checksum: checksum(content), content };
  return `${JSON.stringify(file, undefined, 2)}\n`;
}

function unwrap<T>(path: string, text: string, schema: z.ZodType<T>): T {
  const envelope = envelopeSchema.safeParse(parseJson(path, text));
  if (!envelope.success) throw damagedFile(path, 'it was not written by this server');
  const { format, content } = envelope.data;
  if (format < FIRST_FORMAT || format > NEWEST_FORMAT) throw otherFormat(path, format);
  if (checksum(content) !== envelope.data.checksum)
    throw damagedFile(path, 'its checksum is wrong');
  const parsed = schema.safeParse(content);
  if (!parsed.success) throw damagedFile(path, z.prettifyError(parsed.error));
  return parsed.data;
}

function parseJson(path: string, text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw damagedFile(path, text === '' ? 'it is empty or unreadable' : 'it is not JSON');
  }
}

function otherFormat(path: string, format: number): OtherFormatError {
  const advice =
    format > NEWEST_FORMAT
      ? 'A newer version of the server wrote it: start that version, or a newer one.'
      : 'This version cannot read it: start the version that wrote it.';
  return new OtherFormatError(
    `${path} has format version ${format}, and this server reads ${FIRST_FORMAT} to ${NEWEST_FORMAT}. ${advice}`,
  );
}

function damagedFile(path: string, problem: string): StorageError {
  return new StorageError(
    `${path} is damaged: ${problem}. Restore the file as it was; without it, this directory ` +
      'cannot be used, and the replica must be replaced.',
  );
}

/** Hashes the serialized JSON, so the order of the fields matters. */
function checksum(content: unknown): string {
  return createHash('sha256').update(JSON.stringify(content)).digest('hex').slice(0, 32);
}
