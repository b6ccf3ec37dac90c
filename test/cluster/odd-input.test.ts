/** Deep and odd input in every part of every route. A real replica neither ends nor meets a bug. */
import { writeFileSync } from 'node:fs';
import { Agent, request as httpRequest } from 'node:http';
import { connect } from 'node:http2';
import path from 'node:path';
import protobuf from 'protobufjs/light.js';
import { expect, onTestFinished, test } from 'vitest';
import { destroySoon } from '../../src/cli/keys/copy/http2-teardown.ts';
import { passesProbe } from '../../src/dev/processes/replica-status.ts';
import { type Field, MESSAGES } from '../../src/etcd/protocol/messages.ts';
import { grpcPathOf, type Method, METHOD_NAMES, METHODS } from '../../src/etcd/protocol/methods.ts';
import type { Example, Route } from '../../src/http/route-spec.ts';
import { isObject } from '../../src/runtime/json-object.ts';
import * as peerRoutes from '../../src/transport/routes.ts';
import { claimsWith, encoded, SETTINGS, SigningKey } from '../api/jwt/issuer.ts';
import { ROUTES } from '../http/all-routes.ts';
import { makeFolder as makePlace } from '../support/pipe.ts';
import { eventually } from '../support/until.ts';
import { freeBasePort, makeFolder } from '../processes/launcher.ts';
import { SingleReplica } from '../processes/single-replica.ts';

const ADMIN = 'the-admin-token-of-this-test';
const KEY = new SigningKey('first');
/** How long a request stays open that may rightly get no response, such as a wait for a lock. */
const WAIT_MS = 50;

const lists = (levels: number): string => '['.repeat(levels) + ']'.repeat(levels);
const objects = (levels: number): string => `${'{"a":'.repeat(levels)}1${'}'.repeat(levels)}`;
const ODD_JSON = [
  ...[25, 280, 5000].flatMap((levels) => [lists(levels), objects(levels)]),
  ...'null true -1 -0 1.5 1e999 9007199254740991 18446744073709551616 "" "\\ud800"'.split(' '),
  ...'"\\u0000\\n%" "__proto__" "-9223372036854775808" [] [null] {}'.split(' '),
  '{"__proto__":null,"toString":1,"valueOf":1,"length":4294967296}',
  `"${'9'.repeat(5000)}"`,
];
const ODD_TEXTS = [
  ...' % %00%0a %ff %ed%a0%80 \xff " -1 __proto__ constructor 9007199254740991 999999999d'.split(
    ' ',
  ),
  '9'.repeat(400),
  lists(5000),
  encoded(Buffer.from(lists(5000))),
];
const ODD_NUMBERS = [0, 7, -1, 2 ** 31, 2 ** 53, 2 ** 63 - 1024, -(2 ** 63)];
const ODD_BYTES = ['', '\0', '\xff', '__proto__', lists(5000)].map((one) =>
  Buffer.from(one, 'latin1'),
);
const COMMON_HEADERS = ['Authorization', 'Cookie', 'Origin', 'traceparent', 'tracestate'];

interface Sent extends Pick<Example, 'body' | 'headers'> {
  readonly method?: string;
  readonly path: string;
  readonly mayWait?: boolean;
}

async function start() {
  const [port, keysFile] = [await freeBasePort(), path.join(makePlace(), 'key.pem')];
  writeFileSync(keysFile, KEY.pem);
  const rules = [{ claims: { profile: { team: 'web' }, groups: ['ops'] }, token: 'web' }];
  const issuers = [{ ...SETTINGS, keysUrl: undefined, keysFile, rules }];
  const replica = new SingleReplica(makeFolder(), port, {
    flags: ['--listen-etcd-port', `${port + 2}`, '--jwt-issuers', JSON.stringify(issuers)],
    env: { SYNOD_ADMIN_TOKEN: ADMIN, SYNOD_LOG_LEVEL: 'debug' },
  });
  await eventually(() => passesProbe(replica.clientUrl));
  const agent = new Agent({ keepAlive: true });
  const session = connect(`http://127.0.0.1:${port + 2}`);
  onTestFinished(() => {
    agent.destroy();
    destroySoon(session);
  });

  /** Resolves to the status, or to 0 if the request was left waiting. */
  const send = (to: number, { body, headers, mayWait, method = 'POST', path: target }: Sent) =>
    new Promise<number>((resolve, reject) => {
      const all = { Authorization: `Bearer ${ADMIN}`, ...headers };
      const options = { agent, headers: all, host: '127.0.0.1', method, path: target, port: to };
      const request = httpRequest(options, (response) => {
        response.on('error', () => undefined).resume();
        resolve(response.statusCode ?? 0);
      });
      request.on('error', (cause) => reject(new Error(target.slice(0, 200), { cause }))).end(body);
      if (mayWait !== true) return;
      const timer = setTimeout(() => {
        resolve(0);
        request.destroy();
      }, WAIT_MS);
      request.on('close', () => clearTimeout(timer));
    });

  /** Resolves to the status of gRPC, or to `undefined` if the call was left waiting. */
  const call = (target: string, message: Uint8Array, mayWait: boolean) =>
    new Promise<unknown>((resolve, reject) => {
      const head = { ':method': 'POST', ':path': target, 'content-type': 'application/grpc' };
      const stream = session.request({ ...head, token: ADMIN }).resume();
      const prefix = Buffer.alloc(5);
      prefix.writeUInt32BE(message.length, 1);
      let status: unknown;
      const note = (fields: Record<string, unknown>): void => void (status = fields['grpc-status']);
      stream.on('response', note).on('trailers', note).on('error', reject);
      stream.on('close', () => resolve(status)).end(Buffer.concat([prefix, message]));
      if (mayWait) setTimeout(() => destroySoon(stream), WAIT_MS);
    });

  const expectWell = async (): Promise<void> => {
    expect(await send(port, { method: 'PUT', path: '/v1/kv/well', body: '1' })).toBe(201);
    expect(replica.lines.filter(({ level }) => Number(level) >= 50)).toEqual([]);
  };
  return { call, expectWell, port, replica, send };
}

/** The JSON of `value`, with each of its parts in turn replaced by each odd one. */
function* variantsOf(value: unknown): Generator<string> {
  yield* ODD_JSON;
  if (!isObject(value) && !Array.isArray(value)) return;
  for (const [name, part] of Object.entries(value)) {
    const marked = JSON.stringify(Object.assign(structuredClone(value), { [name]: '<odd>' }));
    for (const odd of variantsOf(part)) yield marked.replace('"<odd>"', () => odd);
  }
}

function* requestsFor({ method, path: pattern, spec }: Route): Generator<Sent> {
  const sentWith = (changed: Example): Sent => {
    const { query, rest = '', ...others } = { ...spec.example, ...changed };
    const target = pattern.replace(/\{\w+\}/, () => rest) + (query ? `?${query}` : '');
    const mayWait =
      others.endless === true || /wait=/.test(target) || 'Min-Revision' in (others.headers ?? {});
    return { method, path: target, mayWait, ...others };
  };
  for (const odd of ODD_TEXTS) {
    if (spec.pathParameter !== undefined) yield sentWith({ rest: odd });
    for (const name of Object.keys(spec.query)) {
      const others = spec.example.query?.split('&').filter((one) => !one.startsWith(`${name}=`));
      yield sentWith({ query: [...(others ?? []), `${name}=${odd}`].join('&') });
    }
    for (const name of [...spec.headers, ...(spec.isTraffic ? COMMON_HEADERS : [])])
      yield sentWith({ headers: { ...spec.example.headers, [name]: odd } });
  }
  if (spec.body === undefined) return;
  const example: unknown = spec.body.type === 'json' && JSON.parse(spec.example.body ?? '{}');
  for (const body of variantsOf(example)) yield sentWith({ body });
}

function fieldsOf(type: string): (readonly [string, Field])[] | undefined {
  const messages: Readonly<Record<string, Readonly<Record<string, Field>>>> = MESSAGES;
  return messages[type] && Object.entries(messages[type]);
}

/** A message in JSON with a key, and with each field in turn set to each odd value. */
function* oddJson(type: string, levels = 3): Generator<string> {
  yield* ODD_JSON;
  for (const [name, [, inner, rule]] of levels === 0 ? [] : (fieldsOf(type) ?? []))
    for (const odd of oddJson(inner, levels - 1))
      yield `{"key":"YQ==","${name}":${rule === 'repeated' ? `[${odd}]` : odd}}`;
}

function sized(number: number, bytes: Uint8Array): Uint8Array {
  return protobuf.Writer.create()
    .uint32((number << 3) + 2)
    .bytes(bytes)
    .finish();
}

/** Like `oddJson`, in protobuf. */
function* oddBinary(type: string, levels = 3): Generator<Uint8Array> {
  yield* ODD_BYTES;
  const fields = levels === 0 ? [] : (fieldsOf(type) ?? []);
  const keys = fields.flatMap(([, [number, kind]]) => (kind === 'bytes' ? [number] : []));
  const base = keys.slice(0, 1).map((number) => sized(number, Buffer.from('a')));
  for (const [, [number, inner]] of fields) {
    for (const odd of oddBinary(inner, levels - 1))
      yield Buffer.concat([...base, sized(number, odd)]);
    for (const odd of ODD_NUMBERS)
      yield Buffer.concat([
        ...base,
        protobuf.Writer.create()
          .uint32(number << 3)
          .int64(odd)
          .finish(),
      ]);
  }
}

/** Sends a few requests at a time, and returns their distinct results. */
async function resultsOf<One>(all: Iterable<One>, send: (one: One) => Promise<unknown>) {
  const [results, rest] = [new Set<unknown>(), [...all].values()];
  const work = async (): Promise<void> => {
    for (const one of rest) results.add(await send(one));
  };
  await Promise.all(Array.from({ length: 16 }, work));
  return results;
}

test('every route of the client port', async () => {
  const { expectWell, port, send } = await start();
  const requests = ROUTES.flatMap((route) => [...requestsFor(route)]);
  const statuses = await resultsOf(requests, (one) => send(port, one));
  expect([...statuses]).toEqual(expect.arrayContaining([200, 201, 400, 404]));
  expect(statuses).not.toContain(500);
  await expectWell();
});

test('every method of the etcd port, in JSON and in protobuf', async () => {
  const { call, expectWell, port, send } = await start();
  for (const name of METHOD_NAMES) {
    const { paths, request, streams }: Method = METHODS[name];
    const mayWait = streams !== undefined || name === 'Lock' || name === 'Campaign';
    for (const target of paths.slice(0, 1)) {
      const post = (body: string) => send(port + 2, { path: `/v3${target}`, body, mayWait });
      const statuses = await resultsOf(oddJson(request), post);
      expect([name, statuses.has(400) || statuses.has(501)]).toEqual([name, true]);
    }
    // A group, which opens without a length, is another way to nest.
    const messages = [...oddBinary(request), Buffer.alloc(5000, 0x7b)];
    const codes = await resultsOf(messages, (one) => call(grpcPathOf(name), one, mayWait));
    expect({ name, codes: [...codes] }).toEqual({
      name,
      codes: expect.not.arrayContaining(['13']),
    });
  }
  await expectWell();
});

test('nested transactions are served up to a limit, and refused beyond it', async () => {
  const { call, expectWell, port, send } = await start();
  const nested = async (levels: number) => {
    let binary: Uint8Array = Buffer.alloc(0);
    for (let at = 0; at < levels; at += 1) binary = sized(2, sized(4, binary));
    const own = `{${'"then":[{"op":"txn",'.repeat(levels)}"then":[]${'}]'.repeat(levels)}}`;
    const etcd = `${'{"success":[{"request_txn":'.repeat(levels)}{}${'}]}'.repeat(levels)}`;
    const headers = { 'Content-Type': 'application/json' };
    return [
      await send(port, { path: '/v1/txn', headers, body: own }),
      await send(port + 2, { path: '/v3/kv/txn', body: etcd }),
      await call(grpcPathOf('Txn'), binary, false),
    ];
  };
  expect(await nested(10)).toEqual([200, 200, '0']);
  expect(await nested(100)).toEqual([400, 200, '0']);
  for (const levels of [149, 151, 10_000]) expect(await nested(levels)).toEqual([400, 400, '3']);
  await expectWell();
});

test('every part of a signed JWT, as a token on both ports and as a password', async () => {
  const { expectWell, port, replica, send } = await start();
  const exp = Date.now() / 1000 + 600;
  const claims = claimsWith({ exp, iat: 1, nbf: 1, profile: { team: 'web' }, groups: ['dev'] });
  const [, payload, signature] = KEY.sign(claims).split('.');
  const jwts = [
    ...Array.from(variantsOf(claims), (json) => KEY.sign(Buffer.from(json))),
    ...Array.from(
      variantsOf({ alg: 'ES256', kid: KEY.id, typ: 'JWT', jwk: {} }),
      (json) => `${encoded(Buffer.from(json))}.${payload}.${signature}`,
    ),
  ];
  const statuses = await resultsOf(jwts, async (jwt) => {
    const body = JSON.stringify({ name: 'web', password: jwt });
    await send(port + 2, { path: '/v3/auth/authenticate', body });
    const headers = { Authorization: `Bearer ${jwt.length < 15_000 ? jwt : 'too long'}` };
    await send(port + 2, { path: '/v3/kv/range', headers, body: '{}' });
    return send(port, { method: 'GET', path: '/v1/kv/a', headers });
  });
  expect(statuses).toContain(401);
  expect(statuses).not.toContain(500);
  await replica.says('it is nested deeper than 32 levels');
  await expectWell();
});

test('every route of the peer port', async () => {
  const { expectWell, port, send } = await start();
  const headers = { 'Content-Type': peerRoutes.STREAM_TYPE };
  const frames = ODD_JSON.flatMap((odd) => [odd, `{"mac":"${'0'.repeat(64)}","frame":${odd}}`]);
  for (const target of Object.values(peerRoutes).filter((text) => text.startsWith('/'))) {
    // The port may close a stream before the client has read its response.
    await resultsOf(frames, (frame) =>
      send(port + 1, { path: target, headers, body: `${frame}\n` }).catch(() => 0),
    );
  }
  await expectWell();
});
