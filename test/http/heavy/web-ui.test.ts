/** The files of the web UI at `/ui/`. */
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { codingFor } from '../../../src/http/web-ui/files.ts';
import { ADMIN_TOKEN } from '../openapi/provoked-responses.ts';
import { type HttpFixture, startHttp } from '../http-fixture.ts';
import { call } from '../raw-client.ts';

const SCRIPT = 'page-BJLL_sX5.js';
const text = readFileSync(`test/http/web-ui-files/${SCRIPT}`, 'utf8');

let http: HttpFixture;

beforeAll(async () => {
  // The web UI itself needs no token.
  http = await startHttp({}, { adminToken: ADMIN_TOKEN });
});
afterAll(() => http.server.close());

test('/ui leads to /ui/, also behind a proxy with a path of its own', async () => {
  const response = await call(http.port, 'GET', '/ui');
  expect([response.status, response.headers.get('location')]).toEqual([308, 'ui/']);
  expect(await (await fetch(`${http.url}/ui`)).text()).toContain('<title>Synod</title>');
});

test.each(['/', '/ui', '/ui/', '/docs'])('the page %s ignores the query', async (page) => {
  const headers = { accept: 'text/html' };
  expect((await fetch(`${http.url}${page}?utm_source=x&y`, { headers })).status).toBe(200);
});

test('the web UI may load only from its own replica, and no other page may frame it', async () => {
  const { headers } = await call(http.port, 'GET', '/ui/');
  expect(headers.get('content-type')).toBe('text/html; charset=utf-8');
  const policy = headers.get('content-security-policy') ?? '';
  expect(policy).toContain("default-src 'none'; script-src 'self'; style-src 'self'");
  expect(policy).toContain("frame-ancestors 'none'");
  expect(policy).not.toMatch(/unsafe|\*/);
  expect(policy.match(/https?:[^ ;]*/g)).toEqual([
    'http://127.0.0.1:7610/readyz',
    'http://127.0.0.1:7620/readyz',
  ]);
  expect(headers.get('x-content-type-options')).toBe('nosniff');
});

test('only the sandbox of the labs may evaluate code, and it may load nothing', async () => {
  const { headers } = await call(http.port, 'GET', '/ui/sandbox-0123abcd.html');
  expect(headers.get('content-security-policy')).toBe(
    "sandbox allow-scripts; default-src 'none'; script-src 'unsafe-inline' 'unsafe-eval'; " +
      "worker-src blob:; frame-ancestors 'self'",
  );
  expect(headers.get('cache-control')).toBe('max-age=31536000, immutable');
});

async function cachingOf(name: string): Promise<string | undefined> {
  return (await call(http.port, 'HEAD', `/ui/${name}`)).headers.get('cache-control');
}

test('files with a hash in their name are kept for ever, the web UI is checked each time', async () => {
  expect(await cachingOf('')).toBe('no-cache');
  expect(await cachingOf('learn.html')).toBe('no-cache');
  expect(await cachingOf(SCRIPT)).toBe('max-age=31536000, immutable');
});

test('an unchanged file is not sent again', async () => {
  const first = await call(http.port, 'GET', '/ui/');
  const tag = first.headers.get('etag') ?? '';
  for (const known of [tag, `"other", ${tag}`, tag.replace('W/', ''), '*']) {
    const again = await call(http.port, 'GET', '/ui/', { headers: { 'If-None-Match': known } });
    expect([known, again.status, again.body]).toEqual([known, 304, '']);
  }
  const other = await call(http.port, 'GET', '/ui/', { headers: { 'If-None-Match': '"0"' } });
  expect(other.status).toBe(200);
});

async function getAs(accepted: string) {
  const headers = { 'Accept-Encoding': accepted };
  const response = await call(http.port, 'GET', `/ui/${SCRIPT}`, { headers });
  const bytes = Buffer.from(response.body, 'latin1');
  return { bytes, coding: response.headers.get('content-encoding') };
}

test('files are compressed as the client asks', async () => {
  const brotli = await getAs('gzip, deflate, br, zstd');
  expect(brotli.coding).toBe('br');
  expect(brotliDecompressSync(brotli.bytes).toString()).toBe(text);
  const gzip = await getAs('gzip');
  expect(gzip.coding).toBe('gzip');
  expect(gunzipSync(gzip.bytes).toString()).toBe(text);
  const plain = await getAs('');
  expect([plain.coding, plain.bytes.toString()]).toEqual([undefined, text]);
});

test.each([
  [undefined, 'identity'],
  ['br;q=0, gzip;q=0.5', 'gzip'],
  ['BR ; q=0.1', 'br'],
  ['br;q=0.0,gzip;q=0', 'identity'],
] as const)('Accept-Encoding %s selects the coding %s', (accepted, coding) => {
  expect(codingFor(accepted)).toBe(coding);
});

test('the course is sent as a download, because its script is inline', async () => {
  const { headers } = await call(http.port, 'GET', '/ui/learn.html');
  expect(headers.get('content-disposition')).toBe('attachment; filename="paxos.html"');
});

test('a script that only the course has is served from there', async () => {
  const response = await fetch(`${http.url}/ui/course-Y4C-iS4r.js`);
  expect(response.headers.get('content-type')).toBe('text/javascript; charset=utf-8');
  expect((await response.text()).trim()).toBe('学习();');
});

describe('nothing but the files of the web UI can be read', () => {
  test.each([
    'absent.js',
    'notes.txt',
    '../http-fixture.ts',
    '..%2fhttp-fixture.ts',
    '%2e%2e/http-fixture.ts',
    '/etc/passwd',
    '%69ndex.html',
    'index.html/',
    '.',
    '__proto__',
  ])('/ui/%s gets a 404', async (name) => {
    const response = await call(http.port, 'GET', `/ui/${name}`);
    expect(response.status).toBe(404);
    expect(JSON.parse(response.body)).toMatchObject({ code: 'route_not_found' });
  });
});

test('an installation without the web UI says so', async () => {
  const bare = await startHttp({}, { webUiFolder: 'test/http/no-such-folder' });
  const response = await call(bare.port, 'GET', '/ui/');
  await bare.server.close();
  expect(response.status).toBe(404);
  expect(response.body).toContain('this installation does not have the web UI');
});
