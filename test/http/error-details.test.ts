/** Errors say what is wrong with the request, and what to do about it. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { z } from 'zod';
import { describeIssue } from '../../src/http/request/body.ts';
import { startHttp, type HttpFixture } from './http-fixture.ts';
import { call, type CallOptions } from './raw-client.ts';

/** first-mistakes.test.ts checks this part. */
const SUGGESTION = /; [^;]*\. Try: curl .*/;

let http: HttpFixture;

beforeAll(async () => {
  http = await startHttp();
});
afterAll(() => http.server.close());

const json = (body: string): CallOptions => ({
  headers: { 'Content-Type': 'application/json' },
  body,
});

test.each<[string, string, CallOptions, string]>([
  [
    'POST',
    '/v1/leases',
    json('{"ttl":30}'),
    '`ttl` must be a string such as "30s", not the number 30',
  ],
  [
    'POST',
    '/v1/leases',
    json('{"ttl":"30"}'),
    '`ttl` must be a duration such as 30s (a whole number and one unit: ms, s, m, h or d), above zero and at most ten years, not the string "30"',
  ],
  ['POST', '/v1/leases', json('{}'), '`ttl` is missing'],
  ['POST', '/v1/leases', json('[]'), 'the body must be an object, not a list'],
  ['POST', '/v1/leases', json(''), 'the body is empty: send JSON'],
  [
    'POST',
    '/v1/leases',
    json('{"ttl":"1s","tll":1}'),
    '`tll` is not a field of the body (known: ttl, id)',
  ],
  [
    'POST',
    '/v1/leases',
    json('{"ttl":"1s","ttl":"2s"}'),
    'the body is not valid JSON: the field `ttl` appears twice (at character 17)',
  ],
  [
    'POST',
    '/v1/leases',
    { body: '{"ttl":"1s"}' },
    '`Content-Type` must be application/json; it is missing',
  ],
  [
    'POST',
    '/v1/txn',
    json('{"then":[{"op":"put","key":"a","value":"v","lease":1}]}'),
    '`then[0].lease` must be a string such as "17", not the number 1',
  ],
  ['POST', '/v1/cluster/leader', json('{"to":0}'), '`to` must be at least 1, not the number 0'],
  [
    'PUT',
    '/v1/kv/a?prv',
    { body: '' },
    'there is no parameter `prv` (known here: prev, ttl, lease, note, timeout, trace)',
  ],
  ['GET', '/v1/limits?x', {}, 'there is no parameter `x` (this request has no parameters)'],
  ['GET', '/v1/kv?limit=ten', {}, '`limit` must be a whole number from 1 to 10000, not "ten"'],
  ['GET', '/v1/kv?limit=1&limit=2', {}, '`limit` appears more than once'],
  [
    'GET',
    '/v1/kv/a?consistency=strong',
    {},
    '`consistency` must be linearizable, lease or local, not "strong"',
  ],
  [
    'PUT',
    '/v1/kv/a?ttl=30',
    { body: '' },
    '`ttl` must be a duration such as 30s (a whole number and one unit: ms, s, m, h or d), above zero and at most ten years, not "30"',
  ],
  [
    'GET',
    '/v1/kv/a',
    { headers: { 'Max-Staleness': '5' } },
    'the header `Max-Staleness` must be a duration such as 500ms or 2s, not "5"',
  ],
  [
    'GET',
    `/v1/kv/${'k'.repeat(1537)}`,
    {},
    'the key has 1537 bytes; at most 1536 are allowed (`keyBytes`)',
  ],
  ['PATCH', '/v1/kv/a', {}, 'this path supports GET, HEAD, PUT, DELETE, POST, not PATCH'],
  [
    'DELETE',
    '/v1/leases/1',
    { headers: { 'If-Match': '*' } },
    '`If-Match` is a condition on a single key, and this request is not about a single key: ' +
      'nothing was done (in a transaction, use guards under "if")',
  ],
])('the error for %s %s says exactly what is wrong', async (method, target, options, detail) => {
  const { body } = await call(http.port, method, target, options);
  expect(JSON.parse(body).detail.replace(SUGGESTION, '')).toBe(detail);
});

test('an error about a long list gives both lengths', () => {
  const schema = z.object({ rules: z.array(z.int()).max(2) });
  const { error } = schema.safeParse({ rules: [1, 2, 3] }, { reportInput: true });
  expect(error?.issues.map(describeIssue)).toEqual(['`rules` must have at most 2 elements, not 3']);
});
