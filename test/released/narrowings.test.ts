/** The comparison of two API documents finds every way in which the later one offers less. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { narrowings } from './narrowings.ts';
import { LAST_RELEASE } from './releases.ts';

type Path = readonly (string | number)[];

const text = readFileSync(`test/released/${LAST_RELEASE.commit}/openapi.json`, 'utf8');
const document = JSON.parse(text);

/** Returns the document with a different value at this path, or with none. */
function changed(path: Path, value?: unknown) {
  const copy = JSON.parse(text);
  const last = path.at(-1) ?? '';
  const parent = path.slice(0, -1).reduce((json, name) => json[name], copy);
  expect(parent).toBeDefined();
  if (value === undefined) delete parent[last];
  else parent[last] = value;
  return copy;
}

const schemas = ['components', 'schemas'] as const;
const list = ['paths', '/v1/kv', 'get'] as const;
const limit = document.paths['/v1/kv'].get.parameters.findIndex(
  ({ name }: { name?: string }) => name === 'limit',
);
const parameter = [...list, 'parameters', limit] as const;
const actions: readonly unknown[] = document.components.schemas.Action.oneOf;

describe('the comparison finds that', () => {
  test.each<[string, Path, unknown]>([
    ['POST /v1/txn is gone', ['paths', '/v1/txn'], undefined],
    ['GET /v1/kv: query parameter limit is gone', parameter, { name: 'other', in: 'query' }],
    [
      'GET /v1/kv: query parameter limit has maximum 100, not 10000',
      [...parameter, 'schema', 'maximum'],
      100,
    ],
    ['GET /v1/kv: query parameter limit is required', [...parameter, 'required'], true],
    ['GET /v1/kv: status 410 is gone', [...list, 'responses', '410'], undefined],
    [
      'GET /v1/kv: 200: header Synod-Revision is gone',
      [...list, 'responses', '200', 'headers', 'Synod-Revision'],
      undefined,
    ],
    ['GrantLease must have name', [...schemas, 'GrantLease', 'required'], ['ttl', 'name']],
    ['GrantLease.ttl is gone', [...schemas, 'GrantLease', 'properties', 'ttl'], undefined],
    [
      'GrantLease.ttl may not be of string',
      [...schemas, 'GrantLease', 'properties', 'ttl', 'type'],
      'integer',
    ],
    ['Lease.remaining is gone', [...schemas, 'Lease', 'properties', 'remaining'], undefined],
    ['Lease may lack ttl', [...schemas, 'Lease', 'required'], ['id', 'remaining', 'keys']],
    [
      'Lease.ttl may be of null',
      [...schemas, 'Lease', 'properties', 'ttl', 'type'],
      ['string', 'null'],
    ],
  ])('%s', (line, path, value) => {
    expect(narrowings(document, changed(path, value))).toEqual([line]);
  });

  test('an alternative is gone', () => {
    const found = narrowings(document, changed([...schemas, 'Action', 'oneOf'], actions.slice(1)));
    expect(found.join('\n')).toMatch(/^Action(\.op)? /);
  });
});

test.each<[string, Path, unknown]>([
  ['a higher limit', [...parameter, 'schema', 'maximum'], 20_000],
  ['a new field of a response', [...schemas, 'Lease', 'properties', 'more2'], { type: 'string' }],
  ['a member that may be left out', [...schemas, 'GrantLease', 'required'], []],
  ['a new route', ['paths', '/v1/new'], { get: { responses: {} } }],
  ['another description', [...schemas, 'Lease', 'description'], 'Another one.'],
])('%s is not reported', (_, path, value) => {
  expect(narrowings(document, changed(path, value))).toEqual([]);
});
