/** The capacity check before a migration: its warnings and its refusals. */
import { expect, test } from 'vitest';
import { judgeRoom } from '../../../src/replica/membership/migration-capacity.ts';
import { isNotice, textsOf } from '../../../src/notices/notice.ts';
import type { MigrationCapacity } from '../../../src/transport/messages/probe-messages.ts';

const MIB = 1024 * 1024;
const mib = (disk: number, memory: number) => ({
  diskBytes: disk * MIB,
  memoryBytes: memory * MIB,
});
const ROOMY: MigrationCapacity = {
  room: mib(1000, 100),
  needs: mib(300, 20),
  stateBytes: 200 * MIB,
};
const UNCOUNTED = { ...ROOMY, needs: null };
const NEEDS =
  'each replica migrates its state to a new format, which needs about 300 MiB of disk space and 20 MiB of memory';

const judge = (...answers: (MigrationCapacity | undefined)[]) =>
  worded(judgeRoom(new Map(answers.map((answer, at) => [at + 1, answer]))));
const worded = (verdict: ReturnType<typeof judgeRoom>) =>
  isNotice(verdict) ? verdict.text : textsOf(verdict);

test('the largest estimate applies to all replicas', () => {
  expect(judge({ ...ROOMY, needs: mib(1, 1) }, ROOMY, UNCOUNTED)).toEqual([NEEDS]);
});

test('too little disk space is a warning', () => {
  expect(judge(ROOMY, { ...UNCOUNTED, room: mib(299, 100) })).toEqual([
    NEEDS,
    expect.stringMatching(/^replica 2 has 299 MiB of disk space .* once it has more/),
  ]);
});

test('migration is refused if a member lacks memory or does not respond', () => {
  expect(judge(ROOMY, { ...UNCOUNTED, room: mib(1000, 19) })).toMatch(
    /20 MiB of memory, but replica 2 has .* 19 MiB of memory for keys; give it more/,
  );
  expect(judge(ROOMY, undefined)).toMatch(/^replica 2 did not report/);
});

test('without a key count, migration is allowed only if the worst case fits', () => {
  expect(judge(UNCOUNTED)).toMatch(/try again later$/);
  expect(judge({ ...UNCOUNTED, stateBytes: 50 * MIB })).toEqual([
    expect.stringContaining('each will log'),
  ]);
});
