/**
 * A log file of an archive: consecutive chosen slots (docs/internals/archive-format.md).
 *
 *   a line of JSON    `LogHead`, with the format and the cluster level
 *   for each slot     kind (1)  cluster time (8)  length (4)  command, as in log-records.ts
 *   the end           the SHA-256 of everything before it
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { type Level, NEWEST_LEVEL } from '../../paxos/cluster-level.ts';
import type { Command } from '../../paxos/command.ts';
import { NewerFormatError, StorageError } from '../database/storage-error.ts';
import { parseJson } from '../state/backup-file.ts';
import { commandOf, contentOf } from './log-records.ts';

const FORMAT = 'synod-log';
const TIME_AT = 1;
const LENGTH_AT = 9;
const PREFIX_BYTES = 13;
const DIGEST_BYTES = 32;

const count = z.int().nonnegative();
const formatSchema = z.object({ format: z.literal(FORMAT), level: count });
const headSchema = z.object({
  clusterId: z.string().regex(/^[0-9a-f]{32}$/),
  /** The file's slot range, inclusive. In an empty file, `last` is the cluster's newest slot. */
  first: count,
  last: count,
  /** A time on the leader's clock. What was acknowledged before it is not in a later slot. */
  wallMs: count,
  /**
   * Revision and state hash after the file's last slot, for verifying a replay. Present only if
   * that was the replica's last applied slot.
   */
  state: z.object({ revision: count, hash: z.string() }).optional(),
  /** The leader's wall clock and the cluster time at the request. Archives do not store them. */
  clock: z.object({ wallMs: count, clusterMs: count }).optional(),
  /** The history that the slots belong to (lineage.ts). Old files lack it. */
  runs: z
    .array(z.object({ slot: count, hash: count }))
    .readonly()
    .optional(),
});

export type LogHead = z.infer<typeof headSchema>;

export interface LogFile {
  readonly head: LogHead;
  readonly commands: readonly Command[];
}

export interface DecodedLog extends LogFile {
  readonly level: Level;
}

export function encodeLogFile({ commands, head }: LogFile, level: Level): Buffer {
  const parts: Uint8Array[] = [
    Buffer.from(`${JSON.stringify({ format: FORMAT, level, ...head })}\n`),
  ];
  for (const command of commands) {
    const { bytes, kind } = contentOf(command);
    const prefix = Buffer.allocUnsafe(PREFIX_BYTES);
    prefix[0] = kind;
    prefix.writeDoubleBE(command.timeMs, TIME_AT);
    prefix.writeUInt32BE(bytes.length, LENGTH_AT);
    parts.push(prefix, bytes);
  }
  const file = Buffer.concat([...parts, Buffer.alloc(DIGEST_BYTES)]);
  digestOf(file).copy(file, file.length - DIGEST_BYTES);
  return file;
}

/** Verifies and decodes a log file, without copying its commands. Throws a `StorageError`. */
export function decodeLogFile(file: Buffer): DecodedLog {
  if (!digestOf(file).equals(file.subarray(-DIGEST_BYTES))) {
    throw new StorageError('its checksum is wrong');
  }
  const headBytes = file.indexOf('\n') + 1;
  const json = parseJson(file.toString('utf8', 0, headBytes));
  const { data: format } = formatSchema.safeParse(json);
  if (format !== undefined && format.level > NEWEST_LEVEL) throw new NewerFormatError('the log');
  const { data: head } = headSchema.safeParse(json);
  if (format === undefined || head === undefined) throw new StorageError('it is not a log file');
  const commands: Command[] = [];
  for (let at = headBytes; at < file.length - DIGEST_BYTES;) {
    const end = at + PREFIX_BYTES + file.readUInt32BE(at + LENGTH_AT);
    const [slot, timeMs] = [head.first + commands.length, file.readDoubleBE(at + TIME_AT)];
    commands.push(commandOf(slot, file[at], timeMs, file.subarray(at + PREFIX_BYTES, end)));
    at = end;
  }
  if (commands.length !== head.last - head.first + 1) throw new StorageError('it lacks slots');
  return { head, commands, level: format.level };
}

function digestOf(file: Buffer): Buffer {
  return createHash('sha256').update(file.subarray(0, -DIGEST_BYTES)).digest();
}
