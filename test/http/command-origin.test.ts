/** Who sees the sender and the note of a command in the log. */
import { expect, test } from 'vitest';
import { originFields } from '../../src/http/log/command-origin.ts';
import type { Rules } from '../../src/kv/access/rules.ts';
import type { Operation } from '../../src/kv/operation.ts';

const DELETE: Operation = { type: 'delete', key: 'a/1', prev: false };
const GET: Operation = { type: 'transaction', guards: [], whenMet: [{ type: 'get', key: 'a/1' }] };
const NESTED: Operation = { ...GET, otherwise: [{ ...GET, whenMet: [DELETE] }] };
const REVOKE: Operation = { type: 'leaseRevoke', lease: 1 };
const READS: Rules = [{ allow: 'read', keys: 'a/' }];
const WRITES: Rules = [{ allow: 'write', keys: 'a/' }];

function shown(operation: Operation, rules: Rules, hasHistory = true): string[] {
  const command = { id: '1', by: { name: 'ci' }, note: 'why', operation };
  return Object.keys(JSON.parse(JSON.stringify(originFields(command, rules, hasHistory))));
}

test.each<[string, Operation, Rules, string[]]>([
  ['a reader', DELETE, READS, ['note']],
  ['a writer', DELETE, WRITES, ['author', 'note']],
  ['a reader of `access`', DELETE, [...READS, { allow: 'read', access: true }], ['author', 'note']],
  ['a writer, of a read', GET, WRITES, ['note']],
  ['a writer, of a nested write', NESTED, WRITES, ['author', 'note']],
  ['a reader of some keys, of the end of a lease', REVOKE, READS, []],
  ['a reader of all keys, of the end of a lease', REVOKE, [{ allow: 'read', keys: '' }], ['note']],
])('what %s sees', (_who, operation, rules, fields) => {
  expect(shown(operation, rules)).toEqual(fields);
});

test('a note ends with the history', () => {
  expect(shown(DELETE, WRITES, false)).toEqual(['author']);
});
