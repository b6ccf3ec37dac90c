/** Makes newcomers' mistakes with curl, and runs the commands that the errors suggest in a shell. */
import { exec } from 'node:child_process';
import { promisify } from 'node:util';
import { beforeEach, expect, test, vi } from 'vitest';
import { startStore, type StoreFixture } from '../../client/store.ts';
import { until } from '../../support/until.ts';
import { addToken, textOf, turnOn } from '../access/tokens.ts';
import { sendRaw } from '../raw-client.ts';

let http: StoreFixture;

beforeEach(async () => {
  http = await startStore();
  await http.store.put('app/a', 'one', { idempotencyKey: false });
  for (const key of ['größe', "c++&'$(id)[1]/x", 'up/../b']) await http.store.put(key, 'two');
});

async function shell(command: string): Promise<string> {
  expect(command).toContain(`'${http.url}/`);
  return (await promisify(exec)(command, { env: { PATH: process.env['PATH'] } })).stdout;
}

/** `line` has curl's options, and ends with the path. */
function curl(line: string): Promise<string> {
  return shell(`curl -g ${line.replace(/\S+$/, (path) => `'${http.url}${path}'`)}`);
}

const commandIn = (detail: string): string => detail.split('. Try: ')[1] ?? detail;
const ONE = '"items":[{"key":"app/a","value":"one"';
const CREATED = '"created":true';

test.each([
  ['-d x /v1/kv/new', 'invalid_parameter', CREATED],
  ['-d x /v1/kv/new?ttl=30', 'unknown_parameter', CREATED],
  ['-d x /v1/kv?key=a+b', 'method_not_allowed', '"key":"a+b"'],
  ['-d x --path-as-is /v1/kv/up/../b', 'invalid_parameter', '"key":"up/../b"'],
  ["-d x -H 'If-None-Match: *' /v1/kv/app/a", 'invalid_parameter', 'condition_failed'],
  ['-X GET -d x /v1/kv/new', 'invalid_body', CREATED],
  ['-X PATCH -d x /v1/kv/app/a', 'method_not_allowed', '"version":2'],
  ['-X PUT /v1/kv/new?value=x', 'unknown_parameter', CREATED],
  ['-X PUT -d x /v1/kv/new?ttl=30', 'invalid_parameter', CREATED],
  ['-X PUT -d x /v1/kv/new?ex=30', 'unknown_parameter', CREATED],
  ['-X PUT -d x /v1/kv/100%', 'invalid_key', '"key":"100%"'],
  ['-X PUT -d x /v1/kv/app/a?cas=0', 'unknown_parameter', 'condition_failed'],
  ['-X PUT -d x /v1/kv/app/a?cas=1', 'unknown_parameter', '"version":2'],
  ['-X PUT -d x -H If-Match:1 /v1/kv/app/a', 'invalid_condition', '"version":2'],
  ['-X PUT -d x /v2/keys/app/a?prevExist=false', 'route_not_found', 'condition_failed'],
  ['-X POST /v1/kv/n', 'invalid_parameter', /^1$/],
  ['/v1/kv/n?incr=5', 'unknown_parameter', /^5$/],
  ['/v1/kv?prefix=größe', 'malformed_request', '"key":"größe"'],
  ['-X DELETE /v1/kv?prefix=größe', 'malformed_request', '"deleted":1'],
  ['/v1/kv/app/', 'key_not_found', ONE],
  ['/v1/kv/app/*', 'key_not_found', ONE],
  ['/v1/kv/', 'invalid_key', ONE],
  ['/v1/kv/?prefix=app/', 'invalid_key', ONE],
  ['/v1/kv/app?recurse', 'unknown_parameter', ONE],
  ['/v1/kv/app?prefix=true', 'unknown_parameter', ONE],
  ['/v1/kv/app?keys&separator=/', 'unknown_parameter', '"prefixes":["app/"]'],
  ['/v1/kv?prefix=app/&keys_only=true', 'unknown_parameter', '"items":["app/a"]'],
  ['/v1/kv?prefix=app/&count_only&consistent', 'unknown_parameter', '"count":1'],
  ['/v1/kv/app/a?raw&stale&pretty&rev=1', 'unknown_parameter', /^one$/],
  ['/v1/kv/up%2F..%2Fb?index=1&wait=5m', 'unknown_parameter', /^two$/],
  ['/v1/kv?key=app/a', 'unknown_parameter', /^one$/],
  ['-X DELETE /v1/kv/app/', 'key_not_found', '"deleted":1'],
  ['-X DELETE /v1/kv/app?recurse&prev_kv', 'unknown_parameter', '"prev":[{"key":"app/a"'],
  ['/kv/app/a', 'route_not_found', /^one$/],
  ['//v1/kv/app/a', 'route_not_found', /^one$/],
  ['/v2/keys/app?recursive=true', 'route_not_found', ONE],
  ['-d {} /v3/kv/put', 'route_not_found', '"key":"KEY"'],
  ['/health', 'route_not_found', /^(?!.*problem)./],
  ['/v1/status/leader', 'route_not_found', '"members"'],
  ['/v1/cluster/', 'route_not_found', '"members"'],
  ['-d {} /v1/leases', 'unsupported_media_type', '"id"'],
  ['-X POST /v1/locks/job', 'unsupported_media_type', '"fence"'],
  ['-X PUT /v1/lock/job', 'route_not_found', '"fence"'],
])('curl %s is still %s, and suggests a command that works', async (line, code, result) => {
  const { writes } = http.replica;
  const problem = JSON.parse(await curl(line));
  expect(problem).toMatchObject({ code, detail: expect.stringContaining('. Try: curl ') });
  expect(http.replica.writes - writes).toBe(line === '-X DELETE /v1/kv/app/' ? 1 : 0);
  expect(await shell(commandIn(problem.detail).replace('JSON', `'{"ttl":"5s"}'`))).toMatch(result);
});

test('a value without PUT is told about PUT, and not about `incr`', async () => {
  expect(JSON.parse(await curl('-d secret /v1/kv/a')).detail).toBe(
    `a value is written with PUT, and goes in the body. Try: curl -X PUT -d VALUE '${http.url}/v1/kv/a'`,
  );
});

test.each(['/v1/watch/app/?since=0', '/v1/kv/app/a?watch&since=0'])(
  '%s suggests a watch',
  async (path) => {
    const events = shell(`${commandIn(JSON.parse(await curl(path)).detail)} --fail`);
    const watch = vi.spyOn(http.replica.store, 'changes');
    await until(() => watch.mock.calls.length > 0, 50_000);
    await http.server.close();
    expect(await events).toContain('"key":"app/a"');
  },
);

test("a command with a shell's special characters can be copied from the raw JSON", async () => {
  const body = await (await fetch(`${http.url}/v1/kv/c++&'$(id)[1]/`)).text();
  expect(await shell(/Try: ([^"]*)"/.exec(body)?.[1] ?? '')).toContain(`"c++&'$(id)[1]/x"`);
});

test.each([
  ['GET /v1/kv/absent', 'Host: a'],
  ['GET /v1/kv/app/?bogus', 'Host: a'],
  ['GET /v1/kv/app/', 'Host: $(id)'],
  ['GET /v1/kv/app?recurse&token=secret', 'Host: a'],
  ['POST /v1/kv/a', "Host: a\r\nIdempotency-Key: it's"],
  ['DELETE /v1/kv/*', 'Host: a'],
  ['DELETE /v1/kv/?recurse', 'Host: a'],
  ['DELETE /v1/kv/app?recurse=false', 'Host: a'],
])('%s with %j gets no suggestion', async (line, headers) => {
  const { body } = await sendRaw(http.port, `${line} HTTP/1.1\r\n${headers}\r\n\r\n`);
  expect(JSON.parse(body).detail).not.toContain('curl');
});

const detailOf = async (key: string): Promise<string> =>
  JSON.parse(await curl(`-H 'Authorization: Bearer ${textOf('app')}' /v1/kv/${key}`)).detail;

test('a miss reads no other key, and says the same whether the folder has keys or not', async () => {
  await addToken(http.replica, 'app', [{ allow: 'read', keys: 'app/' }]);
  await turnOn(http.replica);
  const reads = [vi.spyOn(http.replica.store, 'page'), vi.spyOn(http.replica.store, 'keys')];
  expect(await detailOf('app/b')).toBe('there is no such key');
  const full = await detailOf('app/');
  expect(await detailOf('app/none/')).toBe(full.replace('app/', 'app/none/'));
  expect(await detailOf('up/')).not.toContain('curl');
  for (const read of reads) expect(read).not.toHaveBeenCalled();
  expect(full).not.toContain(textOf('app'));
  expect(await shell(commandIn(full).replace('TOKEN', textOf('app')))).toContain(ONE);
});

test('keys that end in a slash or a star are still served', async () => {
  for (const key of ['app/', 'app/*']) {
    await http.store.put(key, 'mine');
    expect(await curl(`/v1/kv/${key}`)).toBe('mine');
  }
});

test('an empty list suggests its prefix without the star', async () => {
  const { hint, items } = JSON.parse(await curl('/v1/kv?prefix=app/*'));
  expect(items).toEqual([]);
  expect(await shell(commandIn(hint))).toContain(ONE);
  expect(await curl('/v1/kv?prefix=none/')).not.toContain('hint');
});
