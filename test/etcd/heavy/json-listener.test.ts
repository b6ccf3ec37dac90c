import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { expect, test } from 'vitest';
import { servePort } from '../served-port.ts';

async function shown(pending: Promise<Response>): Promise<string> {
  const response = await pending;
  const body = await response.text();
  return `${response.status} ${body.replaceAll(/"(cluster_id|member_id)":"\d+",|,"raft_term":"\d+"/g, '')}`;
}

function large(count: number): string {
  return JSON.stringify({ key: 'YQ==', value: Buffer.alloc(count).toString('base64') });
}

test('names, numbers and what is left out are those of etcd’s gateway', async () => {
  const { post } = await servePort();
  expect(await shown(post('/v3/kv/range', '{"key":"Zm9v"}'))).toBe(
    '200 {"header":{"revision":"1"}}',
  );
  await post('/v3beta/kv/put', '{"key":"Zm9v","value":"-_8","unknown":[1],"lease":null}');
  expect(
    await shown(
      post(
        '/v3alpha/kv/range?x',
        '{"key":"AA==","rangeEnd":"AA==","limit":"5","sort_order":"DESCEND","sortTarget":3}',
      ),
    ),
  ).toBe(
    '200 {"header":{"revision":"2"},"kvs":[{"key":"Zm9v","create_revision":"2","mod_revision":"2","version":"1","value":"+/8="}],"count":"1"}',
  );
  const txn =
    '{"compare":[{"key":"Zm9v","target":"CREATE","create_revision":0}],"failure":[{"requestPut":{"key":"YQ=="}}]}';
  expect(await shown(post('/v3/kv/txn', txn))).toBe(
    '200 {"header":{"revision":"3"},"responses":[{"response_put":{"header":{"revision":"3"}}}]}',
  );
  expect(await shown(post('/v3/kv/put', ''))).toBe(
    '400 {"error":"etcdserver: key is not provided","message":"etcdserver: key is not provided","code":3}',
  );
});

test('a request may begin with a byte order mark, also in a stream', async () => {
  const { post } = await servePort();
  expect(await post('/v3/kv/put', '\uFEFF{"key":"YQ=="}\r\n')).toMatchObject({ status: 200 });
  expect(await post('/v3/lease/keepalive', '\uFEFF{"ID":7}\r\n')).toMatchObject({ status: 200 });
});

test('a bad request gets an error that names the cause', async () => {
  const { post, url } = await servePort();
  const deep = '{"success":[{"request_txn":'.repeat(2000) + '{}' + '}]}'.repeat(2000);
  const cases: readonly (readonly [string, string, RegExp])[] = [
    ['/v3/kv/put', '{"key":', /^400 .*not valid JSON/],
    ['/v3/kv/put', '[]', /^400 .*the request must be an object/],
    ['/v3/kv/put', '{"key":"a b"}', /^400 .*key must be a string in base64/],
    ['/v3/kv/put', '{"lease":1.5}', /^400 .*lease must be a whole number/],
    ['/v3/kv/put', '{"prev_kv":"yes"}', /^400 .*prev_kv must be true or false/],
    ['/v3/kv/range', '{"sort_order":"UP"}', /^400 .*sort_order must be one of NONE, ASCEND/],
    ['/v3/kv/txn', '{"success":{}}', /^400 .*success must be a list/],
    ['/v3/kv/txn', '{"compare":[{"version":1,"lease":1}]}', /^400 .*only one of version and lease/],
    ['/v3/kv/txn', deep, /^400 .*nested too deeply/],
    ['/v3/kv/put', large(1_572_864), /^400 .*request is too large/],
    ['/v3/kv/put', large(4_000_000), /^400 .*request is too large/],
    ['/v3/kv/put', large(1_572_000), /^200 /],
    [
      '/v3/watch',
      'nonsense',
      /^400 {"error":{"grpc_code":3,"http_code":400,.*"http_status":"Bad Request"}}\n$/,
    ],
    ['/v3/kv/nothing', '{}', /^404 /],
  ];
  for (const [path, body, expected] of cases)
    expect(await shown(post(path, body))).toMatch(expected);
  expect(await shown(fetch(`${url}/v3/kv/range`))).toMatch(/^405 /);
});

test('a page of another origin is refused', async () => {
  const { post, url } = await servePort();
  const status = async (headers: Record<string, string>) =>
    (await post('/v3/kv/put', '{"key":"YQ=="}', headers)).status;
  expect(await status({ origin: 'https://example.com' })).toBe(403);
  expect(await status({ 'sec-fetch-site': 'cross-site' })).toBe(403);
  expect(await status({ origin: url })).toBe(200);
});

test('a stream takes a series of requests in any pieces, and answers each at once', async () => {
  const { url } = await servePort();
  const outgoing = request(`${url}/v3/lease/keepalive`, { method: 'POST' });
  outgoing.write(' {"ID":5,"x":{"y":"}\\"{"}}\n{"I');
  const [response] = await once(outgoing, 'response');
  const lines = createInterface(response)[Symbol.asyncIterator]();
  expect((await lines.next()).value).toMatch(/^{"result":{"header":{.*},"ID":"5"}}$/);
  outgoing.end('D":"6"}\n');
  expect((await lines.next()).value).toMatch(/"ID":"6"}}$/);
  expect((await lines.next()).done).toBe(true);
});

test('watches end with their connection, also one that waits behind another', async () => {
  const { number, untilMetric, metric } = await servePort();
  const body = '{"create_request":{"key":"YQ=="}}';
  const socket = connect(number, '127.0.0.1');
  socket.write(
    `POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`.repeat(2),
  );
  await untilMetric('streams', 2);
  socket.destroy();
  await untilMetric('streams', 0);
  expect(await metric('unsent_bytes')).toBe(0);
});

test('/version, /metrics, and /health with and without a leader', async () => {
  const { isolate, url } = await servePort();
  expect(await shown(fetch(`${url}/version`))).toBe(
    '200 {"etcdserver":"3.5.30","etcdcluster":"3.5.0"}',
  );
  expect(await shown(fetch(`${url}/metrics`))).toMatch(
    /^200 [^]*\nsynod_ready 1\n[^]*\nsynod_etcd_streams 0\n/,
  );
  expect(await shown(fetch(`${url}/health`))).toBe('200 {"health":"true","reason":""}');
  isolate();
  expect(await shown(fetch(`${url}/health`))).toMatch(/^503 {"health":"false"/);
});
