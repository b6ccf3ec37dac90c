import { connect, type OutgoingHttpHeaders } from 'node:http2';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../src/dev/processes/wait.ts';
import { destroySoon } from '../../../src/cli/keys/copy/http2-teardown.ts';
import { binaryCodecOf } from '../../../src/etcd/protocol/binary.ts';
import { type Field, type MessageName, MESSAGES } from '../../../src/etcd/protocol/messages.ts';
import {
  grpcPathOf,
  METHOD_NAMES,
  type MethodName,
  METHODS,
} from '../../../src/etcd/protocol/methods.ts';
import { ADMIN_TOKEN, bytes, servePort } from '../served-port.ts';

const MESSAGE_NAMES = Object.keys(MESSAGES).filter((name): name is MessageName => name in MESSAGES);
const GZIP = { 'grpc-encoding': 'gzip' };
const AS_NONE = { token: 'secret-none' };
const NO_KEYS = { key: bytes('b'), range_end: bytes('a') };

/** A call whose bytes the test writes itself. `status` is the code and the text. */
function open(url: string, name: MethodName, headers: OutgoingHttpHeaders = {}) {
  const session = connect(url).on('error', () => undefined);
  onTestFinished(() => destroySoon(session));
  const head = { ':method': 'POST', ':path': grpcPathOf(name), 'content-type': 'application/grpc' };
  const stream = session.request({ ...head, ...headers }).on('error', () => undefined);
  const status = new Promise<string>((resolve) => {
    const look = (fields: Record<string, unknown>): void => {
      const { 'grpc-status': code, 'grpc-message': message = '' } = fields;
      if (typeof code === 'string') resolve(`${code} ${String(message)}`.trim());
    };
    stream.on('response', look).on('trailers', look);
  });
  let received = Buffer.alloc(0);
  stream.on('data', (chunk: Buffer) => (received = Buffer.concat([received, chunk])));
  const responses = (): number => {
    let count = 0;
    for (let at = 0; at + 5 <= received.length; at += 5 + received.readUInt32BE(at + 1)) count += 1;
    return count;
  };
  const send = (body: Uint8Array): Promise<string> => {
    stream.end(body);
    return status;
  };
  return { stream, status, send, responses };
}

function packed(body: Uint8Array): Buffer {
  const frame = Buffer.concat([Buffer.of(1, 0, 0, 0, 0), gzipSync(body)]);
  frame.writeUInt32BE(frame.length - 5, 1);
  return frame;
}

test('unpacked bytes and built parts count against the memory for requests', async () => {
  const { untilMetric, url, post } = await servePort({ limits: { heldBodyBytes: 1_500_000 } });
  const put = packed(
    binaryCodecOf('PutRequest').encode({ key: bytes('a'), value: Buffer.alloc(1e6) }),
  );
  const first = open(url, 'Put', GZIP);
  first.stream.write(put);
  await untilMetric('request_bytes', put.length + 1_000_007);
  expect(await open(url, 'Put', GZIP).send(put)).toBe('8 etcdserver: too many requests');
  expect((await post('/v3/kv/txn', `{"compare":[${'{},'.repeat(5000)}{}]}`)).status).toBe(429);
  expect(await first.send(Buffer.of())).toBe('0');
  await untilMetric('request_bytes', 0);
});

test('too many parts are refused in a stream too, packed or as JSON', async () => {
  const { post, url } = await servePort();
  const fields = packed(Buffer.alloc(1_000_000, '7800', 'hex'));
  expect(await open(url, 'Watch', GZIP).send(fields)).toMatch(/^3 .*more than 100000 fields/);
  const deep = await post('/v3/watch', `{"a":${'['.repeat(100_000)}}`);
  expect(await deep.text()).toContain('nested too deeply');
});

test('a call that needs no token, and a token without keys, may send only a small request', async () => {
  const { ask, createToken, post, url } = await servePort({ isGuarded: true });
  await createToken({ name: 'none', rules: [] });
  const tooLarge = '3 etcdserver: request is too large';
  const unknown = packed(binaryCodecOf('Compare').encode({ range_end: Buffer.alloc(20_000) }));
  for (const name of ['Authenticate', 'AuthStatus', 'MemberList', 'Check'] as const) {
    expect(await open(url, name, GZIP).send(unknown)).toBe(tooLarge);
  }
  for (const name of ['Status', 'Watch'] as const) {
    expect(await open(url, name, { ...GZIP, ...AS_NONE }).send(unknown)).toBe(tooLarge);
  }
  expect(await open(url, 'Status', { ...GZIP, token: ADMIN_TOKEN }).send(unknown)).toBe('0');
  const spaces = await post('/v3/auth/authenticate', ' '.repeat(40_000));
  expect(await spaces.text()).toContain('request is too large');
  // The longest secret that a replica can be given.
  await expect(ask('Authenticate', { name: 'admin', password: 'x'.repeat(4096) })).rejects.toThrow(
    'authentication failed',
  );
});

test('a token without any right is refused before its request is read, and takes no slot', async () => {
  const { ask, cluster, createToken, id, url, write } = await servePort({ isGuarded: true });
  await createToken({ name: 'none', rules: [] });
  await createToken({ name: 'late', rules: [{ allow: 'write', keys: '' }] });
  const late = open(url, 'DeleteRange', { token: 'secret-late' });
  await new Promise((sent) =>
    late.stream.write(binaryCodecOf('DeleteRangeRequest').frame(NO_KEYS), sent),
  );
  await ask('Status', {}, AS_NONE);
  await write({ type: 'tokenChange', name: 'late', rules: [] });
  const catchUp = () => ask('Range', { key: bytes('a') }, { token: ADMIN_TOKEN });
  await catchUp();
  const slots = cluster.host(id).status().chosenUpTo;
  const denied = '7 etcdserver: permission denied';
  expect(await late.send(Buffer.of())).toBe(denied);
  const onStore = METHOD_NAMES.filter((name) =>
    /KV|Lease|Lock|Election/.test(METHODS[name].service),
  );
  for (const name of onStore)
    expect([name, await open(url, name, AS_NONE).status]).toEqual([name, denied]);
  const others = METHOD_NAMES.filter((name) => !onStore.includes(name) && !name.endsWith('Watch'));
  await Promise.all(others.map((name) => open(url, name, AS_NONE).send(Buffer.alloc(5))));
  await catchUp();
  expect(cluster.host(id).status().chosenUpTo).toBe(slots);
});

test('every method responds to a request whose fields are absent, also in its inner messages', async () => {
  const { url } = await servePort();
  const withInner = (name: MessageName, depth = 2): object => {
    const inner = Object.entries<Field>(MESSAGES[name]).flatMap(([field, [, type, rule]]) => {
      const known = MESSAGE_NAMES.find((one) => one === type);
      if (known === undefined || depth === 0) return type === 'string' ? [[field, 'a']] : [];
      return [
        [field, rule === 'repeated' ? [withInner(known, depth - 1)] : withInner(known, depth - 1)],
      ];
    });
    return Object.fromEntries(inner);
  };
  const unary = METHOD_NAMES.filter(
    (name) => !('streams' in METHODS[name]) && !/^(?:Lock|Campaign)$/.test(name),
  );
  for (const name of unary) {
    const { request } = METHODS[name];
    const status = await open(url, name).send(
      Buffer.from(binaryCodecOf(request).frame(withInner(request))),
    );
    expect([name, status]).toEqual([name, expect.stringMatching(/^\d/)]);
  }
});

test.each([
  ['LeaseKeepAlive', binaryCodecOf('LeaseKeepAliveRequest').frame({ ID: 5 })],
  ['Watch', binaryCodecOf('WatchRequest').frame({ create_request: { key: bytes('a') } })],
] as const)(
  'the requests of a %s stream count against the rate, and wait for it',
  async (name, one) => {
    const { ask, createToken, time, url } = await servePort({ isGuarded: true });
    const rules = [
      { allow: 'write', leases: true },
      { allow: 'read', keys: '' },
    ] as const;
    await createToken({ name: 'app', rules, ratePerSecond: 2 });
    const asApp = { token: 'secret-app' };
    const call = open(url, name, asApp);
    const until = (count: number) =>
      waitFor(async () => (call.responses() >= count ? call.responses() : undefined), {
        what: `${count} responses`,
        limitMs: 30_000,
        everyMs: 5,
      });
    const startMs = performance.now();
    call.stream.write(Buffer.concat(Array.from({ length: 100 }, () => one)));
    await until(3);
    await expect(ask('Status', {}, asApp)).rejects.toThrow('8 etcdserver: too many requests');
    time.ms += 500;
    const answered = await until(4);
    expect(answered).toBeLessThanOrEqual(3 + Math.ceil((performance.now() - startMs) / 500));
  },
);

test('a long series of requests is answered completely', async () => {
  const { url } = await servePort();
  const call = open(url, 'LeaseKeepAlive');
  expect(await call.send(Buffer.alloc(5 * 2000))).toBe('0');
  await nextTurn();
  expect(call.responses()).toBe(2000);
});
