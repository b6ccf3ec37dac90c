/** The comparison with etcd must let through only what it names. */
import { expect, test } from 'vitest';
import { type Allowed, differencesOf } from '../answers/differences.ts';
import { RevisionMap } from '../answers/revision-map.ts';

/** After a put, a lease, and another put. */
function revisionsSoFar(): RevisionMap {
  const revisions = new RevisionMap();
  expect([revisions.advance(2, 2), revisions.advance(3, 2), revisions.advance(4, 3)]).toEqual([
    0, 1, 0,
  ]);
  return revisions;
}

function compare(etcd: object, synod: object) {
  const allowed: Allowed[] = [];
  const allow = (why: Allowed): void => void allowed.push(why);
  return { lines: differencesOf(etcd, synod, { revisions: revisionsSoFar(), allow }), allowed };
}

test("a revision of etcd stands for Synod's that made the same change", () => {
  const revisions = revisionsSoFar();
  expect([-1, 0, 1, 2, 3, 4].map((one) => revisions.toSynod(one))).toEqual([-1, 0, 1, 2, 4, 5]);
});

test.for([
  ['identity', { member_id: '99' }, { member_id: '1' }],
  ['revisions', { kvs: [{ mod_revision: '3' }] }, { kvs: [{ mod_revision: '4' }] }],
  ['remaining', { TTL: '59', grantedTTL: '60' }, { TTL: '58', grantedTTL: '60' }],
  ['order', { keys: ['a', 'b'] }, { keys: ['b', 'a'] }],
] as const)('allows and names a difference in %s', ([why, etcd, synod]) => {
  expect(compare(etcd, synod)).toEqual({ lines: [], allowed: [why] });
});

test.for([
  [{ member_id: '99' }, {}],
  [{}, { succeeded: false }],
  [{ count: '1' }, { count: 1 }],
  [{ revision: '3' }, { revision: '3' }],
  [{ version: '3' }, { version: '4' }],
  [{ TTL: '60' }, { TTL: '59' }],
  [{ keys: ['a', 'b'] }, { keys: ['a', 'c'] }],
  [{ kvs: ['a'] }, { kvs: ['a', 'b'] }],
] as const)('tells %j from %j', ([etcd, synod]) => {
  expect(compare(etcd, synod).lines).toHaveLength(1);
});
