/**
 * A fork that only the open votes of one replica show. That replica returns, and cannot fetch the
 * chosen slots yet, while the cluster takes the reset voter's disk out of the membership.
 */
import { assert, expect, test, vi } from 'vitest';
import { notice } from '../../src/notices/notice.ts';
import { FIRST, ForkGhost, SECOND } from '../harness/simulator/forks/fork-ghost.ts';
import { CalmWorld, put } from '../replica/calm-world.ts';

const [RESET, LOSER, WINNER] = [1, 2, 3];

function mute(world: CalmWorld, type: string | undefined): void {
  for (const from of world.replicas) {
    for (const to of world.replicas) {
      if (from !== to) world.network.link(from.id, to.id).mutedType = type;
    }
  }
}

function forkInOpenVotes(): { world: CalmWorld; ghost: ForkGhost } {
  const world = new CalmWorld(3, {}, 0, undefined, { features: ['forks'] }).start();
  const { ghost } = world;
  assert(ghost instanceof ForkGhost);
  world.answered(world.write(RESET, put('common')));
  world.runMs(6_000);
  const reset = world.replica(RESET).snapshotVolume();
  for (const replica of world.replicas) replica.crash();
  // No leader hears of these votes. After three elections, their ballots are the higher ones.
  mute(world, 'accepted');
  for (let elections = 0; elections < 3; elections += 1) {
    for (const id of [RESET, LOSER]) world.replica(id).start();
    world.runMs(1_000);
    for (const id of [RESET, LOSER]) world.replica(id).crash();
  }
  mute(world, undefined);
  reset();
  for (const id of [RESET, WINNER]) world.replica(id).start();
  world.untilReady([RESET, WINNER]);
  expect(world.answered(world.write(WINNER, put(SECOND)))).toMatchObject([{ type: 'applied' }]);
  world.runMs(6_000);
  ghost.mayLose = [LOSER];
  return { world, ghost };
}

function expectSecondHistory(world: CalmWorld, ids: readonly number[]): void {
  world.untilReady(ids, 30_000);
  expect(world.answered(world.write(LOSER, put('after')))).toMatchObject([{ type: 'applied' }]);
  for (const id of ids) expect(world.store(id).item(SECOND)).toBeDefined();
}

/** Starts the loser. Its requests for chosen slots fail until the returned function is called. */
function startWithoutFetching(world: CalmWorld): () => void {
  const refusals = [RESET, WINNER].map((peer) =>
    vi.spyOn(world.network.link(LOSER, peer), 'refusesRequest').mockReturnValue(true),
  );
  world.replica(LOSER).start();
  return () => {
    for (const refusal of refusals) refusal.mockRestore();
  };
}

test('a suspect keeps its disk until the loser has given way', () => {
  const { ghost, world } = forkInOpenVotes();
  const suspect = world.replica(RESET);
  suspect.crash();
  suspect.directory.storeSuspicion(notice('log_damaged', { detail: 'the test says so' }));
  suspect.start();
  const allowFetching = startWithoutFetching(world);
  // Enough for a readmission. After 2 s without a leader, the loser would take a snapshot instead.
  world.runMs(1_500);
  allowFetching();
  expectSecondHistory(world, [RESET, LOSER, WINNER]);
  expect([...ghost.losers]).toEqual([LOSER]);
});

test('the reset voter is not removed until the loser has given way', () => {
  const { ghost, world } = forkInOpenVotes();
  // The loser must promise the winners' ballot, or it would not answer a roll call anyway.
  for (const id of [RESET, WINNER, RESET, WINNER]) {
    world.host(id).transferLeadership(id, () => undefined);
    world.runMs(500);
  }
  const allowFetching = startWithoutFetching(world);
  world.runMs(500);
  expect(world.order({ type: 'remove', id: RESET }).type).toBe('refused');
  allowFetching();
  expectSecondHistory(world, [RESET, LOSER, WINNER]);
  expect([...ghost.losers]).toEqual([LOSER]);
  world.runMs(1_000);
  expect(world.order({ type: 'remove', id: RESET }).type).toBe('changed');
});

test.each([
  ['kill', 100],
  ['power', 5_200],
] as const)('a write is not dropped silently after a %s %i ms later', (kind, quietMs) => {
  const world = new CalmWorld(3, {}, 0, undefined, { features: ['forks'] }).start();
  const { ghost } = world;
  assert(ghost instanceof ForkGhost);
  world.replica(WINNER).crash();
  world.host(LOSER).transferLeadership(LOSER, () => undefined);
  world.runMs(6_000);
  const reset = world.replica(RESET).snapshotVolume();
  expect(world.answered(world.write(LOSER, put(FIRST)))).toMatchObject([{ type: 'applied' }]);
  world.runMs(quietMs);
  for (const id of [RESET, LOSER]) world.replica(id).crash(kind);
  reset();
  for (const id of [RESET, WINNER]) world.replica(id).start();
  world.untilReady([RESET, WINNER]);
  // A `NOOP` and this batch are chosen in a higher ballot, so open votes would just be replaced.
  world.answered(world.write(WINNER, put(SECOND)));
  ghost.mayLose = [LOSER];
  world.replica(LOSER).start();
  world.runMs(5_000);
  expectSecondHistory(world, [RESET, LOSER, WINNER]);
  expect([...ghost.losers]).toEqual([LOSER]);
});
