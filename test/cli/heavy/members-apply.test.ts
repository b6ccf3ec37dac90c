/** `synod members apply`: its file, and its steps against a model of a cluster. */
import { beforeEach, expect, test, vi } from 'vitest';
import {
  type DeclaredMember,
  parseMembers,
} from '../../../src/cli/cluster/apply/declared-members.ts';
import {
  applyMembers,
  type ReconcileOptions,
} from '../../../src/cli/cluster/apply/reconciliation.ts';
import { describeStep } from '../../../src/cli/cluster/apply/steps.ts';
import { decodeText } from '../../../src/cli/input.ts';
import { encodingsOf } from '../../support/encodings.ts';
import { useFakeClock } from '../../support/fake-clock.ts';
import { memberAt, ModelCluster } from '../model-cluster.ts';

const ONE = memberAt(1);
const listOf = (...ids: number[]): DeclaredMember[] => ids.map((id) => memberAt(id));

beforeEach(useFakeClock);

async function apply(
  model: ModelCluster,
  declared: readonly DeclaredMember[],
  options: Partial<ReconcileOptions> = {},
) {
  const result = applyMembers(model.client(model.leader), declared, {
    waitMs: 120_000,
    log: () => undefined,
    connect: (url) => model.client(declared.find(({ clientUrl }) => clientUrl === url)?.id ?? 0),
    ...options,
  });
  await Promise.allSettled([result, vi.runAllTimersAsync()]);
  return result;
}

function randomList({ dead, membership, random }: ModelCluster): DeclaredMember[] {
  const ids = [1, 2, 3, 4, 5, 6, 7].filter((id) => !dead.has(id) && random(2) === 0);
  const votes = (id: number): boolean =>
    membership.members.some((one) => one.id === id && one.role !== 'nonVoting');
  return (ids.length === 0 ? [1] : ids).map((id, at) => ({
    role: at === 0 || votes(id) || random(3) > 0 ? 'voter' : 'nonVoting',
    ...memberAt(id, random(5) === 0 ? 2000 : 1000),
    priority: random(2),
    readLeaseMs: 1000 * random(2),
  }));
}

function expectSafeRemoval(model: ModelCluster, declared: DeclaredMember[], id: number): void {
  const ids = model.membership.members.map((one) => one.id);
  const voters = declared.filter(({ role }) => role === 'voter').map((one) => one.id);
  expect(declared.map((one) => one.id)).not.toContain(id);
  expect(model.liveVoters).toEqual(expect.arrayContaining(voters));
  expect(model.leader).not.toBe(id);
  const passedOver = model.dead.has(id) ? [] : ids.filter((one) => model.dead.has(one));
  expect(passedOver).toEqual([]);
}

test.for(Array.from({ length: 40 }, (_, seed) => seed))(
  'seed %i reaches each list safely, despite faults and interruptions',
  async (seed) => {
    const size = 1 + (seed % 5);
    const model = new ModelCluster(seed, [1, 2, 3, 4, 5].slice(0, size));
    for (let id = 2; id <= (size + 1) / 2; id += 1) if (model.random(2) === 0) model.dead.add(id);
    for (let id = size + 1; id <= 7; id += 1) model.starting.add(id);
    for (let round = 0; round < 3; round += 1) {
      const declared = randomList(model);
      const interruption = new Error('interrupted');
      let changesLeft = model.random(8);
      let changes = 0;
      model.onChange = (order) => {
        changesLeft -= 1;
        if (changesLeft === 0) throw interruption;
        if (order.type === 'remove') expectSafeRemoval(model, declared, order.id);
        changes += 1;
      };
      const { changed, steps } = await apply(model, declared).catch((error: unknown) => {
        if (error !== interruption) throw error;
        changes = 0;
        return apply(model, declared);
      });
      const { members } = model.membership;
      const reached = members.map((one) => ({ priority: 0, readLeaseMs: 0, ...one }));
      expect(reached.toSorted((a, b) => a.id - b.id)).toMatchObject(declared);
      expect(steps.filter(({ type }) => type !== 'lead')).toHaveLength(changes);
      expect(changed).toBe(changes > 0);
      expect(await apply(model, declared)).toMatchObject({ changed: false, steps: [] });
    }
  },
);

test('a dry run lists the steps, warns of a silent newcomer, and changes nothing', async () => {
  const model = new ModelCluster(1, [1, 2, 3, 4]);
  model.dead.add(2).add(5);
  const { changed, steps, warnings } = await apply(model, listOf(4, 5), { dryRun: true });
  expect(steps.map(describeStep)).toEqual([
    'add replica 5 at http://127.0.0.1:10051',
    'remove replica 2',
    'remove replica 3',
    'transfer leadership to replica 4',
    'remove replica 1',
  ]);
  expect(warnings).toEqual([expect.stringContaining('replica 5 did not answer')]);
  expect([changed, model.membership.epoch]).toEqual([true, 1]);
});

test.each<[string, DeclaredMember[], string]>([
  ['another cluster with the same ids', [memberAt(1, 2000)], 'belongs to another cluster'],
  ['another cluster with other ids', listOf(4, 6), 'cannot add replica 6'],
  ['a newcomer that never starts', listOf(1, 2, 3, 4, 5), 'replica 5 did not answer'],
  ['a dead voter that should stay', listOf(1, 3), 'replica 3 does not answer'],
  ['a demotion', [{ ...ONE, role: 'nonVoting' }, memberAt(4)], 'cannot give up its vote'],
  ['an address in use', [memberAt(4), { ...ONE, id: 7 }], 'the same peerUrl'],
])('a list with %s fails and changes nothing', async (_, declared, message) => {
  const model = new ModelCluster(1, [1, 2, 3]);
  model.foreign.add(1).add(6);
  model.dead.add(3).add(5);
  await expect(apply(model, declared, { waitMs: 2000 })).rejects.toThrow(message);
  expect(model.membership.epoch).toBe(1);
});

test('a declined removal prevents the additions too', async () => {
  const model = new ModelCluster(1, [1, 2, 3]);
  const confirm = vi.fn<() => Promise<void>>().mockRejectedValue(new Error('declined'));
  await expect(apply(model, listOf(1, 2, 4), { confirm })).rejects.toThrow('declined');
  expect([confirm.mock.calls, model.membership.epoch]).toEqual([[[[3]]], 1]);
});

test('an omitted priority or lease stays, and a silent member is only a warning', async () => {
  const model = new ModelCluster(1, [1, 2, 3]);
  model.dead.add(3);
  await apply(model, [{ ...ONE, priority: 5, readLeaseMs: 900 }, ...listOf(2, 3)]);
  expect(await apply(model, listOf(1, 2, 3))).toMatchObject({
    changed: false,
    warnings: [expect.stringContaining('replica 3 does not answer')],
  });
});

test('a list and a configuration file are read in every encoding', () => {
  const config = { replicaId: 1, members: [{ ...ONE, peerUrl: `${ONE.peerUrl}/` }] };
  for (const bytes of [[ONE], config].flatMap((json) => encodingsOf(JSON.stringify(json)))) {
    expect(parseMembers(decodeText(bytes), 'file')).toEqual([ONE]);
  }
});

test.each<[unknown, string]>([
  ['', 'there is no value'],
  ['members:\n  - id: 1\n', 'looks like YAML'],
  ['[{"id":1,"id":2}]', 'id is given twice'],
  [ONE, 'must be an array'],
  [[], 'needs at least one voter'],
  [[{ ...ONE, role: 'nonVoting' }], 'needs at least one voter'],
  [[ONE, memberAt(1, 2000)], 'two members have the id 1'],
  [[ONE, { ...memberAt(2), peerUrl: `${ONE.peerUrl}/` }], 'two members have the peerUrl'],
  [[{ ...ONE, priorty: 1 }], 'members[0]: Unrecognized key: "priorty"'],
  [[{ ...ONE, priority: -1 }], 'members[0].priority'],
  [[{ ...ONE, id: '1' }], 'expected number'],
  [[{ ...ONE, peerUrl: 'db1:7601' }], 'must be a URL'],
])('the file %j is refused: %s', (json, message) => {
  const text = typeof json === 'string' ? json : JSON.stringify(json);
  expect(() => parseMembers(text, 'file')).toThrow(message);
});

test('a running voter stays while the disk of a remaining one is full', async () => {
  const model = new ModelCluster(1, [1, 2, 3]);
  model.full.add(3);
  await expect(apply(model, listOf(2, 3), { waitMs: 2000 })).rejects.toThrow('replica 3 is full');
  expect(model.membership.epoch).toBe(1);
});
