/** What a client may send after its opening, and what comes of it. */
import { FLAG, FRAME, SETTING } from '../../../src/etcd/http2/frames.ts';
import {
  cancel,
  data,
  END,
  errorIn,
  type Frame,
  frame,
  headers,
  integer,
  literals,
  type Pair,
  ping,
  plain,
  POST,
  settings,
  uint32,
  WHOLE,
  windowUpdate,
} from '../../harness/http2/client-frames.ts';
import { huffman } from '../../harness/http2/header-writer.ts';

export interface Case {
  readonly frames: readonly Buffer[];
  /** As `outcomeOf` gives it. */
  readonly outcome: string;
  /** What the refusal must say. */
  readonly why?: RegExp;
}

/** The error of the connection; else for each stream its reset, or `ok` if it has a whole response. */
export function outcomeOf(frames: readonly Frame[]): string {
  const streams = new Map<number, string>();
  for (const one of frames) {
    const { flags, id, type } = one;
    if (type === FRAME.goAway && errorIn(one) !== 'none') return `goAway ${errorIn(one)}`;
    if (type === FRAME.reset && errorIn(one) !== 'none') streams.set(id, errorIn(one));
    else if (type === FRAME.data && (flags & END) !== 0) streams.set(id, 'ok');
  }
  return [...streams]
    .toSorted((a, b) => a[0] - b[0])
    .map((entry) => entry.join(' '))
    .join(', ');
}

const BLOCK = literals(POST);
const OPEN = headers(1, 0);
const NEXT = headers(3, END);
const MAX = 2 ** 31 - 1;
const EVERY_BYTE = String.fromCodePoint(...Array.from({ length: 256 }, (_, at) => at))
  // oxlint-disable-next-line no-control-regex -- those that nghttp2 does not pass on
  .replaceAll(/[\0-\b\n-\x1f\x7f]/g, '');

function served(...frames: readonly Buffer[]): Case {
  return { frames, outcome: '1 ok' };
}

function fatal(error: string, why: RegExp, ...frames: readonly Buffer[]): Case {
  return { frames, outcome: `goAway ${error}`, why };
}

/** The first stream is refused, and the next is served. */
function refused(error: string, why: RegExp, ...frames: readonly Buffer[]): Case {
  return { frames: [...frames, NEXT], outcome: `1 ${error}, 3 ok`, why };
}

function malformed(why: RegExp, pairs: readonly Pair[]): Case {
  return refused('protocol', why, headers(1, END, pairs));
}

function request(...bytes: readonly number[]): Buffer {
  return frame(FRAME.headers, WHOLE | END, 1, Buffer.from([...BLOCK, ...bytes]));
}

function continued(id: number, flags: number, part: Buffer | string = ''): Buffer {
  return frame(FRAME.continuation, flags, id, part);
}

function replaced(name: string, value: string): readonly Pair[] {
  return POST.map((pair) => (pair[0] === name ? [name, value] : pair));
}

const BEGUN = frame(FRAME.headers, END, 1, BLOCK);
const LENGTH_3 = headers(1, 0, [...POST, ['content-length', '3']]);
const LARGE = literals([['a', 'x'.repeat(16_000)]]);

export const CASES: Readonly<Record<string, Case>> = {
  'a body in several frames, with padding and trailers': served(
    OPEN,
    data(1, 0, 'a'),
    data(1, FLAG.padded, '\x02b\0\0'),
    headers(1, END, [['a', 'b']]),
  ),
  'the longest frame': served(OPEN, data(1, END, 'x'.repeat(16_384))),
  'a body as long as it says': served(LENGTH_3, data(1, END, 'abc')),
  'a block in several frames': served(BEGUN, continued(1, 0), continued(1, WHOLE)),
  'unknown frames, flags and settings, and a reserved bit': served(
    frame(99, 255, 7, 'x'),
    settings([99, 1]),
    headers(2 ** 31 + 1, END | 0x40),
  ),
  'a priority for a later stream': served(frame(FRAME.priority, 0, 9, Buffer.alloc(5)), request()),
  'Huffman codes': served(request(0, ...huffman('a-name'), ...huffman(`<${EVERY_BYTE}`))),
  'the static table': served(
    request(
      ...Array.from({ length: 47 }, (_, at) => 15 + at)
        .filter((index) => ![28, 38, 55, 57].includes(index))
        .map((index) => 0x80 + index),
    ),
  ),
  'frames that crossed a cancellation': {
    frames: [OPEN, cancel(1), windowUpdate(1, 1), cancel(1), NEXT],
    outcome: '3 ok',
  },
  'a URL as :authority': served(headers(1, END, replaced(':authority', 'http://127.0.0.1:2379'))),

  'a frame that is too long': fatal(
    'frameSize',
    /16385 bytes/,
    OPEN,
    data(1, 0, 'x'.repeat(16_385)),
  ),
  'DATA without a stream': fatal('protocol', /DATA is for stream 0/, data(0, 0, 'a')),
  'DATA on an idle stream': fatal('protocol', /not opened/, data(1, 0, 'a')),
  'too much padding': fatal('protocol', /padding/, OPEN, data(1, FLAG.padded, '\x02a')),
  'HEADERS too short for a priority': fatal(
    'frameSize',
    /too short/,
    frame(FRAME.headers, WHOLE | FLAG.priority, 1, 'a'),
  ),
  'HEADERS without a stream': fatal('protocol', /cannot open stream 0/, headers(0, END)),
  'an even stream': fatal('protocol', /cannot open stream 2/, headers(2, END)),
  'a stream below an earlier one': fatal('protocol', /not above/, NEXT, headers(1, END)),
  'a block that another frame interrupts': fatal('protocol', /interrupted/, BEGUN, ping()),
  'a block that continues on another stream': fatal(
    'protocol',
    /interrupted/,
    BEGUN,
    continued(3, WHOLE),
  ),
  'CONTINUATION alone': fatal('protocol', /without preceding HEADERS/, OPEN, continued(1, WHOLE)),
  'endless CONTINUATION': fatal(
    'enhanceYourCalm',
    /128 frames/,
    BEGUN,
    ...Array.from({ length: 128 }, () => continued(1, 0)),
  ),
  'an endless block': fatal(
    'enhanceYourCalm',
    /65536 bytes/,
    BEGUN,
    ...Array.from({ length: 5 }, () => continued(1, 0, LARGE)),
  ),
  PUSH_PROMISE: fatal(
    'protocol',
    /PUSH_PROMISE/,
    OPEN,
    frame(FRAME.pushPromise, WHOLE, 1, uint32(2)),
  ),
  'a short PRIORITY': fatal('frameSize', /PRIORITY/, frame(FRAME.priority, 0, 1, 'a')),
  'PRIORITY without a stream': fatal('protocol', /PRIORITY/, frame(FRAME.priority, 0, 0, 'abcde')),
  'a short RST_STREAM': fatal('frameSize', /RST_STREAM/, OPEN, frame(FRAME.reset, 0, 1, 'a')),
  'RST_STREAM on an idle stream': fatal('protocol', /not opened/, cancel(1)),
  'a short PING': fatal('frameSize', /PING/, ping('a')),
  'PING on a stream': fatal('protocol', /PING/, frame(FRAME.ping, 0, 1, '12345678')),
  'a short GOAWAY': fatal('frameSize', /GOAWAY/, frame(FRAME.goAway, 0, 0, 'a')),
  'GOAWAY on a stream': fatal('protocol', /GOAWAY/, frame(FRAME.goAway, 0, 1, Buffer.alloc(8))),
  'half a setting': fatal('frameSize', /multiple of 6/, frame(FRAME.settings, 0, 0, 'abc')),
  'SETTINGS on a stream': fatal('protocol', /SETTINGS/, frame(FRAME.settings, 0, 1)),
  'an ACK with settings': fatal('frameSize', /ACK/, frame(FRAME.settings, FLAG.ack, 0, 'abcdef')),
  'too many settings': fatal(
    'enhanceYourCalm',
    /32 entries/,
    frame(FRAME.settings, 0, 0, Buffer.alloc(6 * 33, 9)),
  ),
  'a bad ENABLE_PUSH': fatal('protocol', /ENABLE_PUSH/, settings([SETTING.enablePush, 2])),
  'a bad INITIAL_WINDOW_SIZE': fatal(
    'flowControl',
    /INITIAL_WINDOW_SIZE/,
    settings([SETTING.initialWindowSize, MAX + 1]),
  ),
  'a small MAX_FRAME_SIZE': fatal(
    'protocol',
    /MAX_FRAME_SIZE/,
    settings([SETTING.maxFrameSize, 16_383]),
  ),
  'a large MAX_FRAME_SIZE': fatal(
    'protocol',
    /MAX_FRAME_SIZE/,
    settings([SETTING.maxFrameSize, 2 ** 24]),
  ),
  'a setting that overflows a window': fatal(
    'flowControl',
    /would exceed/,
    OPEN,
    windowUpdate(1, 1),
    settings([SETTING.initialWindowSize, MAX]),
  ),
  'a short WINDOW_UPDATE': fatal(
    'frameSize',
    /WINDOW_UPDATE/,
    frame(FRAME.windowUpdate, 0, 0, 'a'),
  ),
  'an empty update of the connection': fatal('protocol', /must not be 0/, windowUpdate(0, 0)),
  'an overflow of the connection': fatal('flowControl', /would exceed/, windowUpdate(0, MAX)),
  'WINDOW_UPDATE on an idle stream': fatal('protocol', /not opened/, windowUpdate(1, 1)),

  'entry 0': fatal('compression', /entry 0/, request(0x80)),
  'an entry beyond the table': fatal(
    'compression',
    /entry 63/,
    request(0x40, ...plain('a'), 0, 0x80 + 63),
  ),
  'an entry that was evicted': fatal(
    'compression',
    /entry 62/,
    request(0x40, ...plain('a'), 0, 0x40, ...plain('a'), ...plain('x'.repeat(4064)), 0x80 + 62),
  ),
  'a larger table': fatal(
    'compression',
    /4096 bytes/,
    frame(FRAME.headers, WHOLE, 1, Buffer.from(integer(0x20, 5, 4097))),
  ),
  'a size of the table after a field': fatal('compression', /after a field/, request(0x20)),
  'an endless integer': fatal('compression', /integer/, request(...Buffer.alloc(12, 255))),
  'a string beyond its block': fatal('compression', /inside a field/, request(0, 5, 97)),
  'a name without a value': fatal('compression', /inside a field/, request(0, 1, 97)),
  'Huffman padding of zeros': fatal('compression', /padding/, request(0, 1, 97, 0x81, 0x18)),
  'Huffman padding of a whole byte': fatal('compression', /padding/, request(0, 1, 97, 0x81, 255)),
  'the end mark of Huffman': fatal(
    'compression',
    /EOS symbol/,
    request(0, 1, 97, 0x84, 255, 255, 255, 255),
  ),

  'a name in upper case': malformed(/"Name" is not a valid header name/, [...POST, ['Name', 'a']]),
  'an empty name': malformed(/not a valid header name/, [...POST, ['', 'a']]),
  'a line break in a value': malformed(/line break/, [...POST, ['a', 'b\r\nc: d']]),
  'a space after a value': malformed(/space/, [...POST, ['a', 'b ']]),
  'a header of HTTP/1': malformed(/"connection"/, [...POST, ['connection', 'close']]),
  'te: gzip': malformed(/"te"/, [...POST, ['te', 'gzip']]),
  'a pseudo-header of responses': malformed(/":status"/, [[':status', '200'], ...POST]),
  'a late pseudo-header': malformed(/follows an ordinary/, [['a', 'b'], ...POST]),
  'two paths': malformed(/duplicated/, [[':path', '/'], ...POST]),
  'no method': malformed(/needs :method/, POST.slice(1)),
  'no pseudo-header': malformed(/needs :method/, [['a', 'b']]),
  'an empty path': malformed(/needs :method/, replaced(':path', '')),
  'a relative path': malformed(/slash/, replaced(':path', 'a')),
  'CONNECT with a path': malformed(/CONNECT/, replaced(':method', 'CONNECT')),
  'a length that is no number': malformed(/not a number/, [...POST, ['content-length', '-1']]),
  'a length without a body': malformed(/length does not match/, [...POST, ['content-length', '1']]),
  'a body that is too short': refused(
    'protocol',
    /length does not match/,
    LENGTH_3,
    data(1, END, 'ab'),
  ),
  'a body that is too long': refused(
    'protocol',
    /length does not match/,
    LENGTH_3,
    data(1, 0, 'abcd'),
  ),
  'trailers that do not end': refused('protocol', /trailers/, OPEN, headers(1, 0, [['a', 'b']])),
  'trailers with a path': refused('protocol', /trailers/, OPEN, headers(1, END)),
  'too many bytes of headers': refused(
    'enhanceYourCalm',
    /16384 bytes/,
    BEGUN,
    continued(1, 0, LARGE),
    continued(1, WHOLE, LARGE),
  ),
  'a short block that unpacks to 64 MB': refused(
    'enhanceYourCalm',
    /16384 bytes/,
    BEGUN,
    continued(1, 0, Buffer.from([0x40, ...plain('a'), ...plain('x'.repeat(4000))])),
    continued(1, WHOLE, Buffer.alloc(16_000, 0x80 + 62)),
  ),
  'an empty update of a stream': refused('protocol', /must not be 0/, OPEN, windowUpdate(1, 0)),
  'an overflow of a stream': refused('flowControl', /would exceed/, OPEN, windowUpdate(1, MAX)),
};
