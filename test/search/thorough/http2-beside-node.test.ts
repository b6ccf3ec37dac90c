/** The same bytes go to this HTTP/2 and to Node's. That runs in a child, because it has memory faults. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { FLAG, FRAME } from '../../../src/etcd/http2/frames.ts';
import {
  data,
  END,
  type Frame,
  framesIn,
  OPENING,
  ping,
  POST,
} from '../../harness/http2/client-frames.ts';
import { damagedFrame, randomBytes } from '../../harness/http2/damage.ts';
import { HeaderWriter, padded, randomRequest } from '../../harness/http2/header-writer.ts';
import { echo, LIMITS, Rig } from '../../harness/http2/rig.ts';
import { type Random, RandomStreams } from '../../harness/simulator/random.ts';
import { CASES, outcomeOf } from '../../etcd/http2/cases.ts';

/** Like `echo`. */
const SERVER = `
const server = require('node:http2').createServer({ settings: { maxHeaderListSize: ${LIMITS.headerBytes} } });
server.on('stream', (stream, headers) => {
  const lines = Object.entries(headers).map(([name, value]) => name + '=' + value + '\\n');
  const chunks = [Buffer.from(lines.sort().join(''), 'latin1')];
  stream.on('error', () => {}).on('data', (chunk) => chunks.push(chunk));
  stream.on('end', () => {
    if (stream.closed || stream.destroyed) return;
    stream.respond();
    stream.end(Buffer.concat(chunks));
  });
});
server.listen(0, '127.0.0.1', () => console.log(server.address().port));
process.stdin.resume().on('end', () => process.exit());`;

/** The cases in which Node does something else. A list has what its versions do. */
const IN_NODE: Readonly<Record<string, string | readonly string[]>> = {
  'a URL as :authority': '1 protocol',
  // It ignores these requests, fields and limits.
  'a stream below an earlier one': '3 ok',
  'an empty name': '1 ok, 3 ok',
  'a line break in a value': '1 ok, 3 ok',
  'a space after a value': '1 ok, 3 ok',
  'too many bytes of headers': '1 ok, 3 ok',
  // Here RFC 9113 names the other kind of error (6.9, 6.9.2).
  'an empty update of a stream': 'goAway',
  'an overflow of a stream': 'goAway',
  'a setting that overflows a window': ['goAway', '1 flowControl'],
  // Newer versions end the connection here, and ignore PRIORITY.
  'a body that is too long': ['1 protocol, 3 ok', 'goAway'],
  'PRIORITY without a stream': ['goAway', ''],
};

/** Each takes a turn of Node's event loop, and it needs two to answer a request. */
const ROUND_TRIPS = 4;
const LAST_PING = 'the last';
const SOUND = new Set(POST.map((pair) => pair.join('=')));
// oxlint-disable-next-line no-control-regex -- RFC 9113 allows them in a value
const CONTROL = /[\0-\b\v-\x1f\x7f]/;

let child: ReturnType<typeof spawn> | undefined;
let port = 0;
/** Whether this Node ends the connection at a malformed request. Versions differ, in no order. */
let endsConnection = false;

beforeAll(async () => {
  const started = spawn(process.execPath, ['-e', SERVER], { stdio: ['pipe', 'pipe', 'inherit'] });
  child = started;
  port = Number(await once(started.stdout, 'data'));
  const malformed = await askNode(CASES['no method']?.frames ?? []);
  endsConnection = outcomeOf(malformed).startsWith('goAway');
});

afterAll(() => void child?.kill());

function askOurs(frames: readonly Buffer[]): readonly Frame[] {
  return new Rig(echo).ask(Buffer.concat([OPENING, ...frames, ping(LAST_PING)]));
}

async function askNode(sent: readonly Buffer[]): Promise<readonly Frame[]> {
  const socket = connect({ host: '127.0.0.1', port, noDelay: true });
  const all: Frame[] = [];
  let rest: Buffer = Buffer.of();
  let trips = 0;
  socket.on('error', () => undefined).write(Buffer.concat([OPENING, ...sent, ping(LAST_PING)]));
  socket.on('data', (chunk: Buffer) => {
    const read = framesIn(Buffer.concat([rest, chunk]));
    rest = read.rest;
    all.push(...read.frames);
    for (const { flags, payload, type } of read.frames) {
      const isEcho = type === FRAME.ping && flags === FLAG.ack && payload.toString() === LAST_PING;
      if (type === FRAME.goAway || (isEcho && ++trips === ROUND_TRIPS)) socket.destroy();
      else if (isEcho) socket.write(ping(LAST_PING));
    }
  });
  await new Promise((closed) => socket.on('close', closed));
  return all;
}

/** By stream, the bodies that are complete. */
function bodiesOf(frames: readonly Frame[]): Map<number, string> {
  const parts = frames.filter(({ type }) => type === FRAME.data);
  const ids = parts.filter(({ flags }) => flags & END).map(({ id }) => id);
  const bodyOf = (id: number): string =>
    parts.map((one) => (one.id === id ? one.payload.toString('latin1') : '')).join('');
  return new Map(ids.map((id) => [id, bodyOf(id)]));
}

function conversation(random: Random): Buffer[] {
  const writer = new HeaderWriter(random);
  let pairs = randomRequest(random);
  return [1, 3, 5, 9, 11].flatMap((id) => {
    if (random.chance(0.5)) pairs = randomRequest(random);
    if (random.chance(0.3)) return writer.frames(id, END, pairs);
    const body = randomBytes(random, random.between(1, 300));
    const first = padded(FRAME.data, 0, id, body, random.pick([0, 1, 200]));
    return [...writer.frames(id, 0, pairs), first, data(id, END, 'end')];
  });
}

/** Node sends `INTERNAL_ERROR` for most errors of a connection. */
function withoutCode(outcome: string): string {
  return outcome.replace(/^goAway .*/, 'goAway');
}

/** How what the two have done with one damaged frame may differ; `undefined` in any other way. */
function differenceOf(ours: readonly Frame[], theirs: readonly Frame[]): string | undefined {
  const [our, their] = [outcomeOf(ours), outcomeOf(theirs)];
  const [ourBodies, theirBodies] = [bodiesOf(ours), bodiesOf(theirs)];
  const said = ours
    .map(({ payload, type }) => (type === FRAME.data ? '' : payload.toString()))
    .join();
  const changed = [...ourBodies].filter(([id, body]) => (theirBodies.get(id) ?? body) !== body);
  const linesOf = (id: number): readonly string[] => (ourBodies.get(id) ?? '').split('\n');
  if (changed.length > 0) {
    const isJoined = changed.every(([id]) => linesOf(id).includes('content-type=, '));
    if (isJoined) return 'Node keeps only the first of some repeated headers';
    const isDropped = changed.every(([id]) =>
      linesOf(id).some((line) => CONTROL.test(line) && !theirBodies.get(id)?.includes(line)),
    );
    return isDropped ? 'Node drops a value with a control character' : undefined;
  }
  if (withoutCode(our) === withoutCode(their)) return 'none';
  if (/not a valid header name|line break/.test(said))
    return 'Node drops a bad field, and serves the rest';
  if (said.includes('not above')) return 'Node ignores a stream below an earlier one';
  if (said.includes('too short for its flags'))
    return 'Node does not check DATA of a closed stream';
  if (our.startsWith('goAway')) return undefined;
  if (their === 'goAway streamClosed')
    return 'Node has not answered yet, so the stream is not closed';
  if (their.startsWith('goAway') && our.includes('protocol'))
    return 'Node ends more than the stream';
  const more = [...ourBodies.keys()].filter(
    (id) => their.includes(`${id} protocol`) && !theirBodies.has(id),
  );
  const isOdd = (id: number): boolean =>
    linesOf(id).some((line) => line.startsWith(':') && !SOUND.has(line)) ||
    !linesOf(id).includes(':authority=localhost');
  const isEnded = endsConnection && their === 'goAway protocol';
  return (isEnded ? [...ourBodies.keys()].some(isOdd) : more.length > 0 && more.every(isOdd))
    ? 'Node checks the form of pseudo-headers, and needs :authority'
    : undefined;
}

test.each(Object.entries(CASES))('%s', async (name, { frames, outcome }) => {
  const theirs = await askNode(frames);
  const expected = [IN_NODE[name] ?? withoutCode(outcome)]
    .flat()
    .map((one) => (endsConnection && one.startsWith('1 protocol') ? 'goAway' : one));
  expect(expected).toContain(withoutCode(outcomeOf(theirs)));
  const ours = bodiesOf(askOurs(frames));
  for (const [id, body] of bodiesOf(theirs)) expect(ours.get(id) ?? body).toBe(body);
});

test('sound requests in every encoding mean the same to both', async () => {
  for (let seed = 0; seed < 50; seed += 1) {
    const frames = conversation(new RandomStreams(seed).of('sound'));
    const ours = bodiesOf(askOurs(frames));
    expect(ours.size).toBe(5);
    expect({ seed, bodies: ours }).toEqual({ seed, bodies: bodiesOf(await askNode(frames)) });
  }
});

async function unexplained(seeds: number): Promise<readonly string[]> {
  const found: string[] = [];
  for (let seed = 0; seed < seeds; seed += 1) {
    const random = new RandomStreams(seed).of('damaged');
    const sound = conversation(random);
    const hit = random.pick(sound);
    const frames = sound.map((one) => (one === hit ? damagedFrame(random, one) : one));
    // Node drops a response that it has not sent yet, and so the outcome depends on time.
    const { frames: sent } = framesIn(Buffer.concat(frames));
    const isLeaving = sent.some(
      ({ payload, type }) =>
        (type === FRAME.reset && payload.length === 4) ||
        (type === FRAME.goAway && payload.length >= 8),
    );
    // It also ends the connection at an answer to a ping that it has not sent.
    if (isLeaving || sent.some(({ flags, type }) => type === FRAME.ping && flags & FLAG.ack))
      continue;
    const [ours, theirs] = [askOurs(frames), await askNode(frames)];
    if (differenceOf(ours, theirs) !== undefined) continue;
    found.push(`seed ${seed}: ${outcomeOf(ours)}; in Node ${outcomeOf(theirs)}`);
  }
  return found;
}

test('with one damaged frame they differ only in known ways', async () => {
  expect(await unexplained(5000)).toEqual([]);
});
