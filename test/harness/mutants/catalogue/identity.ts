/** Records that do not say where they belong, removed replicas, and versions. */
import type { Mutant } from '../mutant.ts';
import { CALM, CHANGING_MEMBERS, REPLAYED_LOGS } from '../plans.ts';

const SEALED = 'value.write(xxh64Checksum(whole.subarray(from)), 0,';
const CHECKED = 'checksum(bound)';

export const IDENTITY: readonly Mutant[] = [
  {
    id: 'O130a',
    priority: 'P0',
    title: 'the checksum of a record does not cover its slot, replica or epoch',
    expected: ['I1', 'I3', 'I4', 'I5', 'I7', 'I21'],
    mutations: [
      {
        file: 'storage/log/log-records.ts',
        find: SEALED,
        replace: 'value.write(xxh64Checksum(value.subarray(CHECKSUM_BYTES)), 0,',
      },
      {
        file: 'storage/log/log-records.ts',
        find: CHECKED,
        replace: 'checksum(value.subarray(CHECKSUM_BYTES))',
      },
    ],
    plan: { ...REPLAYED_LOGS, misplacedRecordEveryMs: 300 },
    hints: [7],
  },
  {
    id: 'O130b',
    priority: 'P0',
    title: 'the checksum of a record covers its owner, but not its slot',
    expected: ['I1', 'I3', 'I4', 'I5', 'I7', 'I21'],
    mutations: [
      {
        file: 'storage/log/log-records.ts',
        find: SEALED,
        replace: `value.write(
      xxh64Checksum(Buffer.concat([this.#identity, value.subarray(CHECKSUM_BYTES)])), 0,`,
      },
      {
        file: 'storage/log/log-records.ts',
        find: CHECKED,
        replace: 'checksum(Buffer.concat([this.#identity, value.subarray(CHECKSUM_BYTES)]))',
      },
    ],
    plan: { ...REPLAYED_LOGS, misplacedRecordEveryMs: 300 },
    hints: [8],
  },
  {
    id: 'O131',
    priority: 'P0',
    title: 'a removed replica continues to serve clients',
    expected: ['I20'],
    mutations: [
      {
        file: 'replica/replica.ts',
        find: "if (!this.core.isNamed) return 'removed';",
        replace: '',
      },
    ],
    plan: CHANGING_MEMBERS,
    hints: [4],
  },
  {
    id: 'O132',
    priority: 'P0',
    title: 'an idle leader drops forwarded commands',
    expected: ['L2', 'I30'],
    mutations: [
      {
        file: 'replica/writes/forwarding.ts',
        find: 'if (command === undefined) return;',
        replace: 'if (command === undefined || writes.size === 0) return;',
      },
    ],
    hints: [2],
  },
  {
    id: 'O133a',
    priority: 'P1',
    title: 'the level is raised although a member runs a version that does not know it',
    expected: ['I27'],
    mutations: [
      {
        file: 'replica/membership/change-report.ts',
        find: "(order.type === 'level' ? levelProblem(members, order.level) : undefined);",
        replace: 'undefined;',
      },
    ],
    plan: { ...CALM, oldShare: 0.7, upgradeEveryMs: 100, awayMs: 5 },
    hints: [6],
  },
  {
    id: 'O133b',
    priority: 'P0',
    title: 'a cluster starts at the newest level that its founder knows',
    expected: ['I27'],
    mutations: [
      {
        file: 'host/bootstrap.ts',
        find: 'return Math.min(...versions.map(newestLevelOf));',
        replace: 'return Math.max(...versions.map(newestLevelOf));',
      },
    ],
    plan: { ...CALM, oldShare: 0.3, upgradeEveryMs: 1_000 },
    hints: [2],
  },
];
