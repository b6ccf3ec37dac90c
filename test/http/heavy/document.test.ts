/** `/openapi.json` and `/docs`, and their connection to the code that checks requests. */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { Validator } from '@seriousme/openapi-schema-validator';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { KNOWN_HEADERS } from '../../../src/http/request/headers.ts';
import { ROUTES } from '../all-routes.ts';
import { lockOf } from '../../../src/kv/leases/lease-draft.ts';
import { transactionCases } from '../bad-input/transaction-cases.ts';
import { startHttp, type HttpFixture } from '../http-fixture.ts';
import { call } from '../raw-client.ts';
import { API, breachOf } from '../openapi/api-document.ts';
import { ADMIN_TOKEN, arrangeAll, requestOf } from '../openapi/provoked-responses.ts';

let http: HttpFixture;

beforeAll(async () => {
  http = await startHttp({}, { adminToken: ADMIN_TOKEN });
});
afterAll(() => http.server.close());

const METHODS = ['GET', 'HEAD', 'PUT', 'POST', 'DELETE', 'PATCH', 'OPTIONS', 'TRACE'];

describe('the document', () => {
  test('is valid OpenAPI 3.1, and the same document that responses are checked against', async () => {
    const response = await fetch(`${http.url}/openapi.json`);
    expect(response.headers.get('content-type')).toBe('application/json');
    const text = await response.text();
    expect(text).not.toContain('127.0.0.1:7600/');
    expect(JSON.parse(text.replaceAll(http.url, 'http://127.0.0.1:7600'))).toEqual(API);
    const validator = new Validator();
    expect(await validator.validate(JSON.parse(JSON.stringify(API)))).toEqual({ valid: true });
    expect(validator.version).toBe('3.1');
  });

  test('is recognized as invalid with an error in it', async () => {
    const { info: _, ...broken } = API;
    expect(await new Validator().validate({ ...broken })).toMatchObject({ valid: false });
  });

  const documentedPaths = Object.entries(API.paths).filter(([path]) => path !== '/');

  test.each(documentedPaths)('has the methods of %s', async (path, methods) => {
    const documented = Object.keys(methods).map((method) => method.toUpperCase());
    const target = path.replace(/\{\w+\}/, '1');
    for (const method of METHODS.filter((one) => !documented.includes(one))) {
      const response = await call(http.port, method, target);
      expect([method, response.status]).toEqual([method, 405]);
      expect(response.headers.get('allow')?.split(', ').toSorted()).toEqual(documented.toSorted());
    }
  });

  test('has only OPTIONS at the root, unless a browser asks', async () => {
    expect(Object.keys(API.paths['/'] ?? {})).toEqual(['options', 'get', 'head']);
    for (const method of METHODS.filter((one) => one !== 'OPTIONS')) {
      expect([method, (await call(http.port, method, '/')).status]).toEqual([method, 404]);
    }
  });

  test('has every code of a problem', () => {
    const source = readFileSync('src/http/problem.ts', 'utf8');
    const codes = [...source.matchAll(/^ {2}(\w+): \[\d{3}, /gm)].map(([, code = '']) => code);
    expect(codes.length).toBeGreaterThan(40);
    const text = JSON.stringify(API);
    expect(codes.filter((code) => !text.includes(`"${code}"`))).toEqual([]);
  });

  test('has no broken references, and no repeated operation ids', () => {
    const text = JSON.stringify(API);
    const refs = [...text.matchAll(/"\$ref":"#\/components\/(\w+)\/([^"]+)"/g)];
    expect(refs.length).toBeGreaterThan(1000);
    const components: Readonly<Record<string, object>> = API.components;
    const lost = refs.filter(
      ([, kind = '', name = '']) => !Object.hasOwn(components[kind] ?? {}, name),
    );
    expect(lost).toEqual([]);
    const ids = [...text.matchAll(/"operationId":"(\w+)"/g)].map(([, id]) => id);
    expect(ids).toHaveLength(ROUTES.length);
    expect(new Set(ids).size).toBe(ids.length);
  });
});

describe('the parameters of a route', () => {
  const reading = ROUTES.filter(({ method }) => method !== 'HEAD');

  const ofPrograms = reading.filter(({ path }) => !/^\/(?:$|ui|docs)/.test(path));

  test.each(ofPrograms)('$method $path: these query parameters, and no others', async (route) => {
    const { bytes: _, target } = requestOf(route, { query: '?no-such-parameter' });
    const { example, query } = route.spec;
    const response = await call(http.port, route.method, target, {
      ...(example.headers === undefined ? {} : { headers: example.headers }),
      ...(example.body === undefined ? {} : { body: example.body }),
    });
    const names = Object.keys(query);
    const documented = API.paths[route.path]?.[route.method.toLowerCase()]?.parameters ?? [];
    const inQuery = documented.flatMap((one) =>
      'in' in one && one.in === 'query' ? one.name : [],
    );
    expect(inQuery).toEqual(names);
    expect(JSON.parse(response.body)).toMatchObject({
      code: 'unknown_parameter',
      detail:
        'there is no parameter `no-such-parameter` ' +
        (names.length === 0
          ? '(this request has no parameters)'
          : `(known here: ${names.join(', ')})`),
    });
  });

  test('every header that the server reads is documented or refused', async () => {
    const described = new Set(
      ROUTES.flatMap(({ spec }) => spec.headers.map((name) => name.toLowerCase())),
    );
    const known = new Set(KNOWN_HEADERS);
    expect([...described].filter((name) => !known.has(name))).toEqual([]);
    // How HTTP itself frames a request.
    const framing = ['host', 'content-length', 'transfer-encoding', 'content-encoding', 'expect'];
    const others = KNOWN_HEADERS.filter((name) => !framing.includes(name) && !described.has(name));
    for (const name of others) {
      const response = await call(http.port, 'PUT', '/v1/kv/a', {
        headers: { [name]: 'x' },
        body: '',
      });
      expect([name, response.body]).toEqual([name, expect.stringContaining('"not_supported"')]);
    }
  });

  /** Refusals that a schema cannot express: invalid JSON, sizes, and actions that conflict. */
  const BEYOND = [
    'then twice',
    'half a character in a key',
    'a type too long',
    'a guard with its ends swapped',
    'deleteRange with its ends swapped',
    'a write into a deleteRange',
    'an inner and an outer write to a key',
    'list of 10,001',
    'two writes to a key',
    'a write into a deleted range',
    'a deleted range over a write',
  ].map((name) => `transaction: ${name}`);

  test('a transaction with the wrong shape is refused by the schema too', () => {
    const schema = { $ref: '#/components/schemas/Transaction' };
    const refused = transactionCases().filter(({ code }) => code === 'invalid_json');
    expect(refused.length).toBeGreaterThan(40);
    const taken = refused.filter(({ bytes }) => {
      const body = bytes.slice(bytes.indexOf('\r\n\r\n') + 4);
      return breachOf(schema, JSON.parse(body), 'api') === undefined;
    });
    expect(taken.map(({ name }) => name).toSorted()).toEqual(BEYOND.toSorted());
    const good = {
      if: [{ key: 'a', exists: false }],
      then: [{ op: 'get', key64: 'YQ' }],
      else: [],
    };
    expect(breachOf(schema, good, 'api')).toBeUndefined();
  });
});

describe('the page /docs', () => {
  test('has examples for the address at which it was reached', async () => {
    const html = await (await fetch(`${http.url}/docs`)).text();
    expect(html).toContain(`${http.url}/v1/kv/`);
    expect(html).not.toContain('127.0.0.1:7600');
    const headers = { 'X-Forwarded-Proto': 'https' };
    const proxied = await (await fetch(`${http.url}/docs`, { headers })).text();
    expect(proxied).toContain(`${http.url.replace('http:', 'https:')}/v1/kv/`);
  });

  test('has every route, runs only its own script and loads no other files', async () => {
    const response = await fetch(`${http.url}/docs`);
    expect(response.headers.get('content-type')).toBe('text/html; charset=utf-8');
    expect(response.headers.get('content-security-policy')).toMatch(
      /^default-src 'none'; style-src 'sha256-[^']+'; script-src 'sha256-[^']+'; /,
    );
    const html = await response.text();
    const absent = ROUTES.filter(({ spec }) => !html.includes(`id="${spec.id}"`));
    expect(absent).toEqual([]);
    expect(html).not.toMatch(/\ssrc=|<link|<img|<iframe|\son\w+=|\sstyle=|@import|url\(/i);
    const targets = [...html.matchAll(/<a href="([^"]*)"/g)].map(([, to = '']) => to);
    const anchors = new Set([...html.matchAll(/ id="([^"]*)"/g)].map(([, id = '']) => `#${id}`));
    expect(targets.filter((to) => to !== '/openapi.json' && !anchors.has(to))).toEqual([]);
  });

  /** An order in which every example finds what it needs. */
  const RANKS: Readonly<Record<string, number>> = { PUT: 0, POST: 1, DELETE: 3 };
  const rankOf = ({ method }: (typeof ROUTES)[number]): number => RANKS[method] ?? 2;

  test('the curl examples work', async () => {
    arrangeAll(http.replica);
    const routes = ROUTES.toSorted((a, b) => rankOf(a) - rankOf(b));
    for (const { method, path, spec } of routes) {
      const samples = API.paths[path]?.[method.toLowerCase()]?.['x-codeSamples'];
      const [{ source }] = samples ?? [{ source: '' }];
      expect(source).toContain('http://127.0.0.1:7600/');
      // An endless response is complete when nothing arrives for a while.
      const isEndless = 'endless' in spec.example;
      const fence = lockOf(http.replica.store, 'jobs')?.fence ?? 0;
      const line = source
        .replace('http://127.0.0.1:7600', http.url)
        .replace('jobs=1', `jobs=${fence}`);
      const timed = isEndless ? line.replace('curl ', 'curl --max-time 0.3 ') : line;
      const token =
        spec.access === 'writeAccess' ? ` -H 'Authorization: Bearer ${ADMIN_TOKEN}'` : '';
      const command = `${timed}${token}`;
      const ended = await shell(`${command} --silent --show-error --output /dev/null`);
      const timedOut = [28, expect.stringContaining('timed out')];
      expect([command, ...ended]).toEqual([command, ...(isEndless ? timedOut : [0, ''])]);
    }
  });
});

function shell(command: string): Promise<readonly [status: number, errors: string]> {
  return new Promise((resolve) => {
    const child = spawn('sh', ['-c', command], { stdio: ['ignore', 'ignore', 'pipe'] });
    let errors = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      errors += text;
    });
    child.on('close', (status) => resolve([status ?? -1, errors]));
  });
}
