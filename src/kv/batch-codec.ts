/**
 * Binary encoding of a batch, which holds the client commands of one log slot, in order:
 *
 *   format (1 byte)  [round  leader  [wallMs]]  number of commands  then for each: length  bytes
 *
 * Format 1 has no ballot. Format 2 has the one in which the batch was first proposed
 * (applier/stamp.ts), and format 3 adds the leader's wall clock. That time is used for
 * point-in-time restores, and never affects what a command does.
 */
import { ByteReader, ByteWriter, countLength } from './bytes.ts';

const PLAIN = 1;
const WITH_BALLOT = 2;
const DATED = 3;

export interface BatchBallot {
  readonly round: number;
  readonly leader: number;
}

export function encodeBatch(
  commands: readonly Uint8Array[],
  ballot?: BatchBallot,
  wallMs = 0,
): Uint8Array {
  const format = ballot === undefined ? PLAIN : wallMs > 0 ? DATED : WITH_BALLOT;
  const counts = ballot === undefined ? [] : [ballot.round, ballot.leader];
  if (format === DATED) counts.push(Math.ceil(wallMs));
  let length = batchOverhead(commands.length);
  for (const count of counts) length += countLength(count);
  for (const command of commands) length += batchedLength(command.length);
  const writer = new ByteWriter(length);
  writer.writeByte(format);
  for (const count of counts) writer.writeCount(count);
  writer.writeCount(commands.length);
  for (const command of commands) {
    writer.writeCount(command.length);
    writer.writeBytes(command);
  }
  return writer.finish();
}

/** Splits a batch into its commands without copying them. Throws if the bytes are malformed. */
export function decodeBatch(bytes: Uint8Array): readonly Uint8Array[] {
  const reader = new ByteReader(bytes, 'batch');
  readHeader(reader);
  const commands: Uint8Array[] = [];
  for (let left = reader.readCount(); left > 0; left -= 1) {
    commands.push(reader.readBytes(reader.readCount()));
  }
  reader.finish();
  return commands;
}

/** The ballot in which the batch was first proposed; `undefined` for format 1, which has none. */
export function ballotOfBatch(bytes: Uint8Array): BatchBallot | undefined {
  return readHeader(new ByteReader(bytes, 'batch'))?.ballot;
}

/** When the batch was first proposed, in ms since 1970; 0 if that was not recorded. */
export function wallMsOfBatch(bytes: Uint8Array): number {
  return readHeader(new ByteReader(bytes, 'batch'))?.wallMs ?? 0;
}

function readHeader(reader: ByteReader): { ballot: BatchBallot; wallMs: number } | undefined {
  const format = reader.readByte();
  if (format === PLAIN) return undefined;
  if (format !== WITH_BALLOT && format !== DATED) reader.refuse(`unknown format ${format}`);
  const ballot = { round: reader.readCount(), leader: reader.readCount() };
  return { ballot, wallMs: format === DATED ? reader.readCount() : 0 };
}

/** Size of a batch without its ballot, its time and its commands. */
export function batchOverhead(commands: number): number {
  return 1 + countLength(commands);
}

/** Size of a command of this length within a batch. */
export function batchedLength(commandLength: number): number {
  return countLength(commandLength) + commandLength;
}
