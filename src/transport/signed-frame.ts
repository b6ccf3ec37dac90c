/**
 * Signs and verifies frames. A frame is one line (docs/internals/wire-format.md):
 *
 *   {"mac":"<64 hex digits>","frame":{"version":5,"cluster":..,"from":..,...,"body":{..}}}\n
 *
 * The MAC covers the exact bytes of the frame's JSON text as they appear in the line. So it is
 * verified before anything is parsed, and no other spelling of the same frame is accepted.
 *
 * A large body may have a faster MAC of its own, which is the same for all peers (body-macs.ts):
 *
 *   {"mac":"<64 hex digits>","gmac":"<88 hex digits>","frame":{"version":5,...,"body":{..}}}\n
 *
 * Here `mac` covers the `gmac` digits and the frame's header. This signed text starts with a hex
 * digit, but with a brace in the first format, so a MAC cannot be reused across the two formats.
 */
import { Buffer } from 'node:buffer';
import {
  createHash,
  createHmac,
  createSecretKey,
  timingSafeEqual,
  type KeyObject,
} from 'node:crypto';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Incarnation } from '../paxos/membership.ts';
import { isDataError } from '../runtime/errors.ts';
import type { Allocate } from '../runtime/scratch.ts';
import { BODY_MAC_CHARS, BodyMacs } from './body-macs.ts';
import { MAX_REPLICA_ID } from './limits.ts';
import type { TimelineReport, KnownWrites } from './network.ts';
import type { RefusalReason } from './refusal.ts';
import {
  exactFields,
  hex128,
  hex128OrEmpty,
  integer,
  Malformed,
  refuse,
} from './messages/json-checks.ts';
import { lineageField, MAX_LINEAGE_BYTES, parseLineage } from './messages/lineage-json.ts';
import { parseLongCommand } from './messages/long-command.ts';

const WIRE_VERSION = 5;
export const MIN_SECRET_BYTES = 16;

export interface FrameHeader {
  /** The cluster id. Empty while the sender has no genesis. */
  readonly cluster: string;
  readonly from: ReplicaId;
  readonly fromIncarnation: Incarnation;
  readonly to: ReplicaId;
  /** The receiver's incarnation. Empty while the sender does not know it. */
  readonly toIncarnation: Incarnation;
  readonly knownWrites: KnownWrites;
  /** Makes the frame valid only once (replay-guard.ts). */
  readonly once?: string | undefined;
}

export interface Envelope extends FrameHeader {
  /** The parsed JSON body, not yet validated. */
  readonly body: unknown;
}

const MAC_START = '{"mac":"';
const MAC_CHARS = 64;
const FRAME_START = '","frame":';
/** Must be as long as `FRAME_START`, so that `SIGNED_AT` holds for both frame formats. */
const BODY_MAC_START = '","gmac":"';
const BODY_START = ',"body":';
/** Offset of the first byte that `mac` covers. */
const SIGNED_AT = MAC_START.length + MAC_CHARS + FRAME_START.length;
const NEWLINE = 0x0a;
const CLOSING_BRACE = 0x7d;
const LINE_END = Buffer.from('}}\n');
const NO_SECRET = 'synod peers without a secret';

/**
 * The secret itself is the key of the MAC. Without a secret, which is only allowed on loopback, the
 * key is a fixed one that anybody can compute. It detects damage but does not stop an attacker.
 */
export function macKey(secret: Buffer | undefined): KeyObject {
  if (secret === undefined) return createSecretKey(createHash('sha256').update(NO_SECRET).digest());
  if (secret.length < MIN_SECRET_BYTES) {
    throw new Error(`the peers' secret must have at least ${MIN_SECRET_BYTES} bytes`);
  }
  return createSecretKey(secret);
}

function macOf(key: KeyObject, frame: Buffer | string): string {
  return createHmac('sha256', key).update(frame).digest('hex');
}

/** Returns the whole line with its line break. `body` is JSON text in UTF-8. */
export function signFrame(key: KeyObject, header: FrameHeader, body: Buffer): Buffer {
  const head = headOf(header);
  const frameEnd = SIGNED_AT + head.length + body.length + 1;
  const line = Buffer.allocUnsafe(frameEnd + 2);
  line.write(head, SIGNED_AT, 'latin1');
  body.copy(line, SIGNED_AT + head.length);
  line[frameEnd - 1] = CLOSING_BRACE;
  const mac = macOf(key, line.subarray(SIGNED_AT, frameEnd));
  line.write(`${MAC_START}${mac}${FRAME_START}`, 0, 'latin1');
  line[frameEnd] = CLOSING_BRACE;
  line[frameEnd + 1] = NEWLINE;
  return line;
}

/**
 * Signs a large frame. Returns separate buffers, so that the body is not copied for each peer.
 * `bodyMac` must have been computed with `key`.
 */
export function signLongFrame(
  key: KeyObject,
  header: FrameHeader,
  { body, bodyMac }: { readonly body: Buffer; readonly bodyMac: string },
): readonly Buffer[] {
  const head = `${bodyMac}${FRAME_START}${headOf(header)}`;
  const start = `${MAC_START}${macOf(key, head)}${BODY_MAC_START}${head}`;
  return [Buffer.from(start, 'latin1'), body, LINE_END];
}

function headOf(header: FrameHeader): string {
  const { history } = header.knownWrites;
  const majority = history?.hasMajority === true ? ',"majority":true' : '';
  const once = header.once === undefined ? '' : `,"once":"${header.once}"`;
  return (
    `{"version":${WIRE_VERSION},"cluster":"${header.cluster}","from":${header.from},` +
    `"fromIncarnation":"${header.fromIncarnation}","to":${header.to},` +
    `"toIncarnation":"${header.toIncarnation}","sequence":${header.knownWrites.sequence},` +
    `"witnessed":${header.knownWrites.witnessed}${lineageField(history?.lineage)}${majority}` +
    once +
    BODY_START
  );
}

/** Maximum bytes that framing adds to a body, for any header. */
export const MAX_FRAMING_BYTES = 576 + MAX_LINEAGE_BYTES;

/** Verifies and parses a line, given without its line break. `bodyMacs` caches derived keys. */
export function verifyFrame(
  key: KeyObject,
  line: Buffer,
  bodyMacs = new BodyMacs(),
  allocate?: Allocate,
): Envelope | RefusalReason {
  const frameEnd = line.length - 1;
  if (frameEnd <= SIGNED_AT || line[frameEnd] !== CLOSING_BRACE) return 'badFrame';
  const start = line.toString('latin1', 0, SIGNED_AT);
  if (!start.startsWith(MAC_START)) return 'badFrame';
  if (start.endsWith(BODY_MAC_START)) return verifyInTwoParts(key, line, bodyMacs, allocate);
  if (!start.endsWith(FRAME_START)) return 'badFrame';
  if (!isSignedUpTo(key, line, frameEnd)) return 'badMac';
  return parseEnvelope(line.subarray(SIGNED_AT, frameEnd), allocate);
}

function verifyInTwoParts(
  key: KeyObject,
  line: Buffer,
  bodyMacs: BodyMacs,
  allocate: Allocate | undefined,
): Envelope | RefusalReason {
  const head = line.toString('latin1', SIGNED_AT, MAX_FRAMING_BYTES);
  const headEnd = head.indexOf(BODY_START);
  if (headEnd === -1 || !head.startsWith(FRAME_START, BODY_MAC_CHARS)) return 'badFrame';
  const bodyAt = SIGNED_AT + headEnd + BODY_START.length;
  if (!isSignedUpTo(key, line, bodyAt)) return 'badMac';
  if (line[line.length - 2] !== CLOSING_BRACE) return 'badFrame';
  const bodyMac = head.slice(0, BODY_MAC_CHARS);
  if (!bodyMacs.isValid(key, bodyMac, line.subarray(bodyAt, -2))) return 'badMac';
  return parseEnvelope(
    line.subarray(SIGNED_AT + BODY_MAC_CHARS + FRAME_START.length, -1),
    allocate,
  );
}

function isSignedUpTo(key: KeyObject, line: Buffer, end: number): boolean {
  const given = line.subarray(MAC_START.length, MAC_START.length + MAC_CHARS);
  return timingSafeEqual(given, Buffer.from(macOf(key, line.subarray(SIGNED_AT, end)), 'latin1'));
}

const ENVELOPE_FIELDS = [
  'version',
  'cluster',
  'from',
  'fromIncarnation',
  'to',
  'toIncarnation',
  'sequence',
  'witnessed',
  'body',
] as const;
const OPTIONAL_FIELDS = ['lineage', 'majority', 'once'] as const;

function parseEnvelope(frame: Buffer, allocate: Allocate | undefined): Envelope | RefusalReason {
  try {
    const value: unknown = parseLongCommand(frame, allocate) ?? JSON.parse(frame.toString());
    if (!hasOurVersion(value)) return 'badVersion';
    const fields = exactFields(value, ENVELOPE_FIELDS, OPTIONAL_FIELDS);
    return {
      cluster: hex128OrEmpty(fields.cluster),
      from: integer(fields.from, 1, MAX_REPLICA_ID),
      fromIncarnation: hex128(fields.fromIncarnation),
      to: integer(fields.to, 1, MAX_REPLICA_ID),
      toIncarnation: hex128OrEmpty(fields.toIncarnation),
      knownWrites: {
        sequence: integer(fields.sequence, 0),
        witnessed: integer(fields.witnessed, 0),
        history: parseTimeline(fields.lineage, fields.majority),
      },
      once: parseOnce(fields.once),
      body: fields.body,
    };
  } catch (error) {
    if (error instanceof Malformed || isDataError(error)) return 'badFrame';
    throw error;
  }
}

function parseOnce(once: unknown): string | undefined {
  if (once === undefined || (typeof once === 'string' && /^[0-9a-f]{60}$/.test(once))) return once;
  return refuse('once must be 60 hex digits');
}

function parseTimeline(lineage: unknown, majority: unknown): TimelineReport | undefined {
  if (lineage === undefined && majority === undefined) return undefined;
  if (majority !== undefined && majority !== true) refuse('majority must be true or absent');
  return { lineage: parseLineage(lineage), hasMajority: majority === true };
}

/** The version is checked first, because a frame of another version may have other fields. */
function hasOurVersion(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || !('version' in value)) {
    return refuse('no version');
  }
  return value.version === WIRE_VERSION;
}
