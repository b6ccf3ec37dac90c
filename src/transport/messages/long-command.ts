/**
 * Fast path for parsing a large `accept`, `forward` or catch-up response. Their commands make up
 * nearly all peer traffic, so they are base64-decoded straight from the frame, and only the
 * surrounding JSON is parsed. The result matches `JSON.parse`, except for the decoded commands.
 */
import type { Buffer } from 'node:buffer';
import { type Allocate, allocateNew } from '../../runtime/scratch.ts';
import { BASE64_SLICE_BYTES, base64Length } from './json-checks.ts';
import { MAX_LINEAGE_BYTES } from './lineage-json.ts';

/** Minimum frame size at which this fast path pays off. */
const MIN_FRAME_BYTES = 4_096;
/** Maximum length of the JSON before and after a frame's base64-encoded command. */
const MAX_START_BYTES = 640;
const MAX_END_BYTES = 48;
const SLICE_LETTERS = base64Length(BASE64_SLICE_BYTES);

const NUMBER = '(0|[1-9]\\d*)';
const DIGITS = '"([0-9a-f]*)"';
const IDS = '\\[([1-9]\\d*(?:,[1-9]\\d*)*)\\]';

const BALLOT = `"ballot":\\{"round":${NUMBER},"leader":${NUMBER}\\}`;

/** Matches a frame's header. Its values are only numbers and hex, so a regex parses it safely. */
const ENVELOPE = new RegExp(
  `^\\{"version":${NUMBER},"cluster":${DIGITS},"from":${NUMBER},"fromIncarnation":${DIGITS},` +
    `"to":${NUMBER},"toIncarnation":${DIGITS},"sequence":${NUMBER},"witnessed":${NUMBER},` +
    `(?:"lineage":(\\[[\\d,]*\\]),)?"body":`,
);

interface Shape {
  /** Regular expressions for a message's JSON before and after its base64-encoded command. */
  readonly start: RegExp;
  readonly end: RegExp;
  readonly bodyOf: (start: RegExpExecArray, bytes: Buffer, last: number) => object;
}

const ACCEPT: Shape = {
  start: new RegExp(
    `^\\{"type":"accept","epoch":${NUMBER},${BALLOT},"slot":${NUMBER},` +
      `(?:"learners":${IDS},)?(?:"holders":${IDS},)?` +
      `"command":\\{"type":"batch","timeMs":${NUMBER},"bytes":"`,
  ),
  end: new RegExp(`"\\},"chosenUpTo":${NUMBER}\\}\\}$`),
  bodyOf(start, bytes, chosenUpTo) {
    const [epoch, round, leader, slot] = start.slice(1, 5).map(Number);
    const [learners, holders, timeMs] = start.slice(5);
    const command = { type: 'batch', timeMs: Number(timeMs), bytes };
    return {
      type: 'accept',
      epoch,
      ballot: { round, leader },
      slot,
      command,
      chosenUpTo,
      ...(learners !== undefined && { learners: learners.split(',').map(Number) }),
      ...(holders !== undefined && { holders: holders.split(',').map(Number) }),
    };
  },
};

const FORWARD: Shape = {
  start: new RegExp(`^\\{"type":"forward","id":${DIGITS},${BALLOT},"epoch":${NUMBER},"command":"`),
  end: new RegExp(`","remainingMs":${NUMBER}\\}\\}$`),
  bodyOf(start, command, remainingMs) {
    const [round, leader, epoch] = start.slice(2).map(Number);
    const ballot = { round, leader };
    return { type: 'forward', id: start[1], ballot, epoch, command, remainingMs };
  },
};

const CATCH_UP = /^\{"type":"(chosenSlots|snapshotChunk)"/;
const CLOSING_BRACE = 0x7d;

/**
 * Parses a frame with a large command. Returns `undefined` for others, which may be valid too.
 * `allocate` provides the memory for the data of a catch-up.
 */
export function parseLongCommand(frame: Buffer, allocate?: Allocate): unknown {
  if (frame.length < MIN_FRAME_BYTES) return undefined;
  const envelope = ENVELOPE.exec(frame.toString('latin1', 0, MAX_START_BYTES + MAX_LINEAGE_BYTES));
  if (envelope === null) return undefined;
  const text = frame.subarray(envelope[0].length);
  const body = parseBody(text, ACCEPT) ?? parseBody(text, FORWARD) ?? parseCatchUp(text, allocate);
  return body === undefined ? undefined : frameOf(envelope, body);
}

function parseBody(text: Buffer, shape: Shape): object | undefined {
  const start = shape.start.exec(text.toString('latin1', 0, MAX_START_BYTES));
  const end = shape.end.exec(text.toString('latin1', text.length - MAX_END_BYTES));
  if (start === null || end === null) return undefined;
  const bytes = decodeBase64(text.subarray(start[0].length, text.length - end[0].length));
  return bytes === undefined ? undefined : shape.bodyOf(start, bytes, Number(end[1]));
}

/** Replaces each long base64 string by a placeholder, which `JSON.parse` turns into its bytes. */
function parseCatchUp(text: Buffer, allocate: Allocate | undefined): unknown {
  const type = CATCH_UP.exec(text.toString('latin1', 0, MAX_END_BYTES))?.[1];
  // Give up on JSON with backslashes: an escape could hide a quote or imitate our placeholders.
  if (type === undefined || text.includes('\\') || text.at(-1) !== CLOSING_BRACE) return undefined;
  const start = type === 'chosenSlots' ? ',"bytes":"' : ',"records":"';
  const decoded = new Map<unknown, Buffer>();
  let json = '';
  let copied = 0;
  for (let at = text.indexOf(start); at !== -1;) {
    const from = at + start.length;
    const end = text.indexOf('"', from);
    if (end === -1) return undefined;
    const bytes =
      end - from < MIN_FRAME_BYTES ? undefined : decodeBase64(text.subarray(from, end), allocate);
    if (bytes !== undefined) {
      json += `${text.toString('utf8', copied, from)}\\n${from}`;
      decoded.set(`\n${from}`, bytes);
      copied = end;
    }
    at = text.indexOf(start, end);
  }
  if (decoded.size === 0) return undefined;
  json += text.toString('utf8', copied, text.length - 1);
  return JSON.parse(json, (_, value: unknown) => decoded.get(value) ?? value);
}

function frameOf(envelope: RegExpExecArray, body: unknown): object {
  const [, version, cluster, from, fromIncarnation, to, toIncarnation, sequence, witnessed] =
    envelope;
  const lineage: unknown = envelope[9] && JSON.parse(envelope[9]);
  return {
    version: Number(version),
    cluster,
    from: Number(from),
    fromIncarnation,
    to: Number(to),
    toIncarnation,
    sequence: Number(sequence),
    witnessed: Number(witnessed),
    ...(lineage === undefined ? {} : { lineage }),
    body,
  };
}

/**
 * Decodes canonical base64, or returns `undefined`. Node's decoder is lenient in three ways, all
 * checked here: it skips invalid characters (so the result is too short), accepts `-` and `_`, and
 * ignores spare bits at the end.
 */
function decodeBase64(text: Buffer, allocate = allocateNew): Buffer | undefined {
  if (text.length % 4 !== 0 || text.includes('-') || text.includes('_')) return undefined;
  const last = text.subarray(-4).toString('latin1');
  const padding = last.endsWith('==') ? 2 : Number(last.endsWith('='));
  const bytes = allocate((text.length / 4) * 3 - padding);
  let at = 0;
  for (let from = 0; from < text.length; from += SLICE_LETTERS) {
    at += bytes.write(text.toString('latin1', from, from + SLICE_LETTERS), at, 'base64');
  }
  if (at !== bytes.length) return undefined;
  return bytes.subarray(padding - 3).toString('base64') === last ? bytes : undefined;
}
