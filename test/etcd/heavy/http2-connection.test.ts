import { describe, expect, test, vi } from 'vitest';
import { FLAG, FRAME, PREFACE, SETTING } from '../../../src/etcd/http2/frames.ts';
import { HTTP2_LIMITS } from '../../../src/etcd/http2/limits.ts';
import type { Stream } from '../../../src/etcd/http2/stream.ts';
import {
  cancel,
  data,
  END,
  type Frame,
  frame,
  headers,
  literals,
  OPENING,
  ping,
  POST,
  settings,
  WHOLE,
  windowUpdate,
} from '../../harness/http2/client-frames.ts';
import { fuzz, STATES } from '../../harness/http2/fuzzer.ts';
import { echo, LIMITS, OK, Rig } from '../../harness/http2/rig.ts';
import { CASES, outcomeOf } from '../http2/cases.ts';

const FULL = 'x'.repeat(16_384);
const WIDE = [settings([SETTING.initialWindowSize, 2 ** 30]), windowUpdate(0, 2 ** 30)];

/** A connection after its opening, whose streams the test answers unless `onStream` does. */
function opened(onStream?: (stream: Stream) => void) {
  const streams: Stream[] = [];
  const rig = new Rig((stream) => {
    streams.push(stream);
    onStream?.(stream);
  });
  rig.ask(OPENING);
  return { rig, streams };
}

function times(
  count: number,
  make: (id: number) => Buffer | readonly Buffer[],
  firstId = 1,
): Buffer {
  return Buffer.concat(Array.from({ length: count }, (_, at) => make(firstId + 2 * at)).flat());
}

/** A request whose block ends with these bytes. */
function block(id: number, ...more: readonly number[]): Buffer {
  return frame(FRAME.headers, WHOLE, id, Buffer.from([...literals(POST), ...more]));
}

function textOf(frames: readonly Frame[]): string {
  return frames.map(({ payload }) => payload.toString('latin1')).join('');
}

function ofType(type: number, frames: readonly Frame[]): Frame[] {
  return frames.filter((one) => one.type === type);
}

function dataBytes(frames: readonly Frame[]): number {
  return textOf(ofType(FRAME.data, frames)).length;
}

function answerWith(bytes: number, done?: () => void): (stream: Stream) => void {
  return (stream) => {
    stream.respond(OK);
    stream.write(Buffer.alloc(bytes), done);
    stream.end();
  };
}

test.each(Object.entries(CASES))('%s', (_, { frames, outcome, why = /^/ }) => {
  const bytes = Buffer.concat([OPENING, ...frames]);
  const whole = new Rig(echo).ask(bytes);
  expect(outcomeOf(whole)).toBe(outcome);
  expect(textOf(whole)).toMatch(why);
  const singly = Array.from(bytes.subarray(0, 300), (byte) => Buffer.of(byte));
  expect(textOf(new Rig(echo).ask(...singly, bytes.subarray(300)))).toBe(textOf(whole));
});

test('the fuzzer finds nothing, and comes to each state and many kinds of errors', () => {
  const outcomes = Array.from({ length: 600 }, (_, seed) => fuzz(seed));
  // The command that a failure prints runs one seed alone.
  for (const seed of [599, 300, 7]) expect(fuzz(seed)).toEqual(outcomes[seed]);
  const endings = outcomes.map(({ ending }) => ending);
  const reached = outcomes.flatMap(({ states }) => states);
  expect(STATES.filter((state) => reached.filter((one) => one === state).length < 20)).toEqual([]);
  expect(endings.filter((ending) => ending === 'served').length).toBeGreaterThan(200);
  expect(new Set(endings).size).toBeGreaterThan(15);
});

describe('the start and the end', () => {
  test('a connection must begin with the preface and SETTINGS', () => {
    expect(textOf(new Rig(echo).ask(Buffer.from('PRI * HTTP/1.1\r\n')))).toContain(
      'invalid HTTP/2 connection preface',
    );
    expect(textOf(new Rig(echo).ask(PREFACE, ping()))).toContain('must be SETTINGS');
  });

  test.each([
    ['the preface', [PREFACE.subarray(0, 5)]],
    ['a header block', [OPENING, frame(FRAME.headers, 0, 1, literals(POST))]],
  ])('%s has a limit of time, and then the socket is closed', (what, chunks) => {
    const rig = new Rig(echo);
    rig.ask(...chunks);
    for (const nowMs of [0, LIMITS.headersMs]) rig.connection.sweep(nowMs);
    expect(rig.isEnded).toBe(false);
    rig.connection.sweep(LIMITS.headersMs + 1);
    expect(textOf(rig.ask())).toMatch(new RegExp(`${what} .*took more than`));
    expect([rig.isEnded, rig.isDestroyed]).toEqual([true, false]);
    for (const nowMs of [0, 0, 0]) rig.connection.sweep(nowMs);
    expect(rig.isDestroyed).toBe(true);
  });

  test('an idle connection stays', () => {
    const { rig } = opened(echo);
    for (const nowMs of [0, 1e9]) rig.connection.sweep(nowMs);
    expect(outcomeOf(rig.ask(headers(1, END)))).toBe('1 ok');
  });

  test('a stop serves the streams that cross its first GOAWAY', async () => {
    const { rig } = opened(echo);
    const warned = rig.connection.warnOfStop('stopping');
    const frames = rig.ask(headers(1, 0), data(1, END));
    const [sent] = ofType(FRAME.ping, frames);
    rig.ask(frame(FRAME.ping, FLAG.ack, 0, sent?.payload));
    await warned;
    rig.connection.goAway('stopping');
    const notices = ofType(FRAME.goAway, [...frames, ...rig.ask()]);
    expect(notices.map(({ payload }) => payload.readUInt32BE())).toEqual([2 ** 31 - 1, 1]);
    expect(outcomeOf(frames)).toBe('1 ok');
  });

  test('after GOAWAY, open streams finish, later ones are not read, and no error takes it back', () => {
    const { rig, streams } = opened(echo);
    rig.ask(headers(1, 0));
    rig.connection.goAway('stopping');
    const frames = rig.ask(headers(3, 0), data(3, END, 'a'), data(1, END));
    expect([outcomeOf(frames), streams.length]).toEqual(['1 ok', 1]);
    const notices = ofType(FRAME.goAway, [...frames, ...rig.ask(ping('a'))]);
    expect(notices.map(({ payload }) => payload.readUInt32BE())).toEqual([1, 1]);
  });

  test('a request that crosses the final GOAWAY is known to be safe to retry before the socket ends', () => {
    const { rig, streams } = opened(echo);
    const sweep = (): string => {
      rig.connection.sweep(0);
      return rig.isDestroyed ? 'destroyed' : rig.isEnded ? 'ended' : 'open';
    };
    // The GOAWAY finds stream 1 open, 3 in the middle of its headers, and 5 on its way.
    rig.ask(headers(1, 0), frame(FRAME.headers, END, 3, literals(POST)));
    rig.connection.goAway('stopping');
    const frames = rig.ask(frame(FRAME.continuation, WHOLE, 3));
    expect(frames.map(({ payload, type }) => [type, payload.readUInt32BE()])).toEqual([
      [FRAME.goAway, 1],
    ]);
    expect(sweep()).toBe('open');
    rig.send(data(1, END));
    expect(sweep()).toBe('open');
    expect(outcomeOf(rig.ask())).toBe('1 ok');
    expect(sweep()).toBe('ended');
    // Late bytes are drained: closing over them would reset the socket, and could lose the GOAWAY.
    expect([rig.ask(headers(5, END), ping(), settings()), rig.inbox]).toEqual([[], []]);
    expect([sweep(), sweep(), sweep()]).toEqual(['ended', 'ended', 'destroyed']);
    expect(streams.map(({ id }) => id)).toEqual([1]);
  });

  test('the reply to a PING between calls waits for the next response, but not for ever', () => {
    const rig = new Rig(echo);
    const timers: (() => void)[] = [];
    rig.soon = (step) => void timers.push(step);
    const pongs = (...frames: Buffer[]) => ofType(FRAME.ping, rig.ask(...frames)).length;
    rig.ask(OPENING, headers(1, END));
    expect([pongs(ping()), pongs(headers(3, END)), pongs(ping())]).toEqual([0, 1, 0]);
    timers.shift()?.();
    expect(pongs()).toBe(0);
    timers.shift()?.();
    // Without a call since the last one, a PING is answered at once.
    expect([pongs(), pongs(ping())]).toEqual([1, 1]);
  });

  test('a response before the end of its request tells the client to stop', () => {
    const { rig } = opened(answerWith(1));
    expect(ofType(FRAME.reset, rig.ask(headers(1, 0)))).toMatchObject([
      { payload: Buffer.alloc(4) },
    ]);
    expect(rig.ask(data(1, 0, 'late'), headers(1, END, [['a', 'b']]))).toEqual([]);
  });

  test('a frame after the end of a request ends its stream, or the connection if the response has begun', () => {
    const { rig, streams } = opened();
    expect(outcomeOf(rig.ask(headers(1, END), data(1, 0, 'a'), headers(3, END)))).toBe(
      '1 streamClosed',
    );
    streams[1]?.respond(OK);
    expect(outcomeOf(rig.ask(data(3, 0, 'a')))).toBe('goAway streamClosed');
  });
});

describe('headers', () => {
  test('a repeated block is decoded once, and again when the table has changed', () => {
    const { rig, streams } = opened();
    const [first, second] = [
      [0x40, 1, 97, 1, 49],
      [0x40, 1, 97, 1, 50],
    ];
    rig.ask(
      block(1, ...first),
      block(3, 0xbe),
      block(5, 0xbe),
      block(7, ...second),
      block(9, 0xbe),
    );
    expect(streams.map((stream) => stream.headers['a'])).toEqual(['1', '1', '1', '2', '2']);
    expect(streams[2]?.headers).toBe(streams[1]?.headers);
  });

  test('a client that sets the size of its table is told once that none is used', () => {
    const { rig } = opened(echo);
    const frames = rig.ask(
      settings([SETTING.headerTableSize, 0]),
      headers(1, END),
      headers(3, END),
    );
    expect(ofType(FRAME.headers, frames).map(({ payload }) => [...payload])).toEqual([
      [0x20, 0x88],
      [0x88],
    ]);
  });
});

describe('streams', () => {
  test('one too many is refused so that it can be sent again', () => {
    const { rig, streams } = opened();
    expect(outcomeOf(rig.ask(times(513, (id) => headers(id, 0))))).toBe('1025 refusedStream');
    expect(rig.ask(cancel(1), headers(1027, 0))).toEqual([]);
    expect(streams).toHaveLength(513);
  });

  test('long-lived ones raise the limit only while they last', () => {
    const { rig } = opened((stream) => stream.makeLongLived());
    expect(rig.ask(times(1000, (id) => [headers(id, 0), cancel(id)]))).toEqual([]);
    const raised = rig.ask(times(600, (id) => headers(id, 0), 2001));
    expect(raised.map(({ payload }) => payload.readUInt32BE(2))).toEqual([768, 1024]);
  });

  test('the responses of one turn are one write', () => {
    const { rig } = opened(echo);
    rig.send(times(100, (id) => headers(id, END)));
    expect(rig.writes).toHaveLength(1);
    expect(rig.readOne()).toHaveLength(300);
  });

  test('a busy connection is held at a new call, but not at one that crosses the GOAWAY', () => {
    const { rig, streams } = opened(echo);
    rig.holds = () => true;
    rig.ask(times(10, (id) => headers(id, 0)));
    expect([streams.length, rig.isPaused]).toEqual([HTTP2_LIMITS.busyStreams, true]);
    rig.connection.takeTurn();
    expect([streams.length, rig.isPaused]).toEqual([10, false]);
    rig.connection.goAway('stopping');
    expect(outcomeOf(rig.ask(headers(21, END), data(1, END)))).toBe('1 ok');
  });

  test('a turn without time stops the reading until the next', () => {
    const { rig, streams } = opened();
    rig.hasTime = () => streams.length < 2;
    rig.connection.receive(times(5, (id) => headers(id, 0)));
    expect([streams.length, rig.isPaused]).toEqual([2, true]);
    rig.hasTime = () => true;
    rig.endTurn();
    expect([streams.length, rig.isPaused]).toEqual([5, false]);
  });
});

describe('flow control', () => {
  test('a response waits for both windows, also for one that a setting has made negative', () => {
    const done = vi.fn<() => void>();
    const { rig } = opened(answerWith(100_000, done));
    expect(dataBytes(rig.ask(headers(1, END)))).toBe(65_535);
    expect(dataBytes(rig.ask(windowUpdate(1, 1000)))).toBe(0);
    expect(dataBytes(rig.ask(windowUpdate(0, 100_000)))).toBe(1000);
    expect(
      dataBytes(rig.ask(settings([SETTING.initialWindowSize, 65_000]), windowUpdate(1, 536))),
    ).toBe(1);
    expect(done).not.toHaveBeenCalled();
    expect(outcomeOf(rig.ask(...WIDE))).toBe('1 ok');
    expect(done).toHaveBeenCalledOnce();
  });

  test('a short response does not wait for the end of a long one', () => {
    const { rig } = opened((stream) => answerWith(stream.id === 1 ? 1e6 : 10)(stream));
    rig.ask(settings([SETTING.initialWindowSize, 2 ** 30]), headers(1, END), headers(3, END));
    expect(outcomeOf(rig.ask(windowUpdate(0, 20_000)))).toBe('3 ok');
  });

  test('a paused stream gets no more window, blocks no other, and may not exceed it', () => {
    const { rig, streams } = opened((stream) => stream.pause());
    const frames = rig.ask(times(8, (id) => [headers(id, 0), times(16, () => data(id, 0, FULL))]));
    expect(frames).toMatchObject([{ type: FRAME.windowUpdate, id: 0 }]);
    streams[0]?.resume();
    expect(rig.ask()[0]?.payload.readUInt32BE()).toBe(HTTP2_LIMITS.streamWindowBytes);
    expect(outcomeOf(rig.ask(data(1, 0, 'a'), data(3, 0, 'a')))).toBe('3 flowControl');
  });

  test('wide windows do not fill the memory of a socket that is not read', () => {
    const { rig, streams } = opened(answerWith(5e6));
    rig.send(...WIDE, headers(1, END), headers(3, END));
    expect(rig.writableLength).toBeLessThan(HTTP2_LIMITS.congestedBytes + 20_000);
    expect([rig.isPaused, streams.length]).toEqual([false, 2]);
    expect(dataBytes(rig.ask())).toBe(1e7);
  });

  test('a client that reads nothing is not read either, and loses its connection in the end', () => {
    const { rig, streams } = opened((stream) => stream.end(Buffer.alloc(1000)));
    for (let at = 0; at < 1000; at += 1) rig.send(headers(1 + 2 * at, END));
    expect([rig.isPaused, streams.length]).toEqual([
      true,
      Math.ceil(HTTP2_LIMITS.unsentBytes / 1009),
    ]);
    expect(rig.writes.length).toBeLessThan(10);
    rig.connection.sweep(0);
    rig.readOne();
    for (const nowMs of [1, LIMITS.sendMs + 1]) rig.connection.sweep(nowMs);
    expect(rig.isEnded).toBe(false);
    rig.connection.sweep(LIMITS.sendMs + 2);
    expect(textOf(rig.ask())).toContain('read nothing');
  });
});

describe('floods', () => {
  test.each([
    ['PING', ping(), 9000],
    ['SETTINGS', settings(), 900],
    ['WINDOW_UPDATE', windowUpdate(0, 1), 9000],
    ['PRIORITY', frame(FRAME.priority, 0, 1, Buffer.alloc(5)), 9000],
    ['an empty DATA', data(3, FLAG.padded, '\0'), 9000],
    ['RST_STREAM', cancel(1), 9000],
    ['HEADERS', headers(1, END, []), 9000],
    ['GOAWAY', frame(FRAME.goAway, 0, 0, Buffer.alloc(8)), 9000],
    ['of type 99', frame(99, 0, 0), 9000],
  ])('%s may come for ever, but not too fast', (name, one, count) => {
    const { rig } = opened();
    const many = times(count, () => one);
    rig.ask(headers(3, 0), many);
    rig.connection.sweep(0);
    expect(outcomeOf(rig.ask(many))).toBe('');
    const frames = rig.ask(many);
    expect(outcomeOf(frames)).toBe('goAway enhanceYourCalm');
    expect(textOf(frames)).toContain(`the last was ${name}`);
  });

  test('pings and updates that come with calls are no flood', () => {
    const { rig } = opened(answerWith(1));
    const call = headers(1, END).subarray(9);
    rig.ask(
      times(6000, (id) => [
        frame(FRAME.headers, WHOLE | END, id, call),
        ping(),
        windowUpdate(0, 1),
        cancel(id),
      ]),
    );
    expect(rig.isEnded).toBe(false);
  });

  test.each([
    ['the client', cancel],
    ['the server', (id: number) => windowUpdate(id, 0)],
  ])('resets by %s are slowed down, and never end the connection', (_, reset) => {
    const { rig, streams } = opened();
    const call = literals(POST);
    rig.ask(times(11_000, (id) => [frame(FRAME.headers, WHOLE, id, call), reset(id)]));
    for (const count of [5000, 10_000, 11_000]) {
      expect([streams.length, rig.isPaused]).toEqual([count, count < 11_000]);
      rig.connection.sweep(0);
      rig.ask();
    }
    expect(rig.isEnded).toBe(false);
  });
});
