import { expect, test } from 'vitest';
import { turnsText } from '../../../scripts/bench/long-turns.ts';
import { ALL_KINDS } from '../../../scripts/bench/turns/kinds.ts';
import { METHOD_NAMES } from '../../../src/etcd/protocol/methods.ts';
import { ROUTES } from '../../http/all-routes.ts';

function covered(api: string): ReadonlySet<string> {
  return new Set(ALL_KINDS.filter((kind) => kind.api === api).flatMap(({ covers }) => covers));
}

test('every route has a row; HEAD and OPTIONS run the handler of GET', () => {
  const own = ROUTES.filter(
    ({ method, path, spec }) =>
      method === 'GET' ||
      !ROUTES.some((get) => get.method === 'GET' && get.path === path && get.spec.id === spec.id),
  );
  expect(covered('/v1')).toEqual(new Set(own.map(({ method, path }) => `${method} ${path}`)));
});

test.each(['gRPC', 'JSON'])('every method of the etcd port has a row for %s', (api) => {
  expect(covered(api)).toEqual(new Set(METHOD_NAMES));
});

test('the table has the longest turn of any replica, and names the rows above the goal', () => {
  const text = turnsText([
    { what: 'put', api: '/v1', seconds: 1, longestMs: [3, 50, 4] },
    { what: 'put', api: 'JSON', seconds: 1, longestMs: [3, 5, 51] },
  ]);
  expect(text).toContain('| put | 50 ms |  | 51 ms |');
  expect(text).toContain('Above 50 ms: put (JSON).');
});

test('a request that was not executed has no figure', () => {
  const text = turnsText([{ what: 'put', api: '/v1', seconds: 1, longestMs: [3], failure: '503' }]);
  expect(text).toContain('| put | FAILED |');
  expect(text).toContain('Not executed as expected: put (/v1).');
});
