import { expect, test } from 'vitest';
import { runTick, type Schedule, type Tick } from '../../examples/typescript/cron.ts';
import { type Action, LeaseLost } from '../../src/client/client.ts';
import { Random } from '../harness/simulator/random.ts';
import {
  counted,
  DAY_MS,
  killed,
  losingResponses,
  runWithFaults,
  START_MS,
  startWorld,
  type World,
} from './workers.ts';

const MINUTE_MS = 60_000;
/** The default TTL, and its grace period. */
const LOCK_MS = 15_000;
const ALL: Schedule = { name: 'cron', everyMs: MINUTE_MS, missed: 'all' };

const minuteOf = ({ atMs }: Tick): number => (atMs - START_MS) / MINUTE_MS;
const count = async (tick: Tick): Promise<Action[]> => counted(minuteOf(tick));

/** Runs all ticks that are due, and returns their minutes. */
async function catchUp({ worker }: World): Promise<readonly number[]> {
  const minutes: number[] = [];
  while (await runTick(worker(), ALL, (tick) => (minutes.push(minuteOf(tick)), count(tick))));
  return minutes;
}

test('one of several workers runs a tick, and none runs the next one early', async () => {
  const world = await startWorld();
  expect((await Promise.all([1, 2, 3].map(() => catchUp(world)))).flat()).toEqual([0]);
  world.pass(MINUTE_MS - 1);
  expect(await catchUp(world)).toEqual([]);
  world.pass(1);
  expect(await catchUp(world)).toEqual([1]);
});

test('missed ticks run in order, beginning with one that failed', async () => {
  const world = await startWorld();
  await expect(
    runTick(world.worker(), ALL, () => Promise.reject(new Error('bad'))),
  ).rejects.toThrow('bad');
  world.pass(3.5 * MINUTE_MS);
  expect(await catchUp(world)).toEqual([0, 1, 2, 3]);
});

test('with `latest`, one tick runs and is told how many were skipped', async () => {
  const world = await startWorld();
  await catchUp(world);
  world.pass(3.5 * MINUTE_MS);
  await runTick(world.worker(), { ...ALL, missed: 'latest' }, async (tick) =>
    counted(`${minuteOf(tick)} after ${tick.skipped}`),
  );
  expect([await catchUp(world), await world.values('n/')]).toEqual([
    [],
    { 0: '1', '3 after 2': '1' },
  ]);
});

test("a killed worker's tick runs again when its lock expires", async () => {
  const world = await startWorld();
  let isKilled = false;
  const worker = world.worker(async (send) => (isKilled ? killed() : send()));
  await expect(runTick(worker, ALL, (tick) => ((isKilled = true), count(tick)))).rejects.toThrow(
    'killed',
  );
  expect(await catchUp(world)).toEqual([]);
  world.pass(LOCK_MS);
  expect([await catchUp(world), await world.values('n/')]).toEqual([[0], { 0: '1' }]);
});

test('a paused worker neither commits its tick again nor sets the schedule back', async () => {
  const world = await startWorld();
  const paused = runTick(world.worker(), ALL, async (tick) => {
    world.pass(MINUTE_MS);
    await catchUp(world);
    return count(tick);
  });
  await expect(paused).rejects.toThrow(LeaseLost);
  expect([await catchUp(world), await world.values('n/')]).toEqual([[], { 0: '1', 1: '1' }]);
});

test('a lost response does not repeat a tick', async () => {
  const world = await startWorld();
  expect(await runTick(world.worker(losingResponses()), ALL, count)).toBe(true);
  expect([await catchUp(world), await world.values('n/')]).toEqual([[], { 0: '1' }]);
});

test.each([
  ['workerMs', DAY_MS],
  ['workerMs', -DAY_MS],
  ['replicaMs', DAY_MS],
] as const)('one wrong clock is reported, and uses up no tick: %s %i', async (whose, ms) => {
  const world = await startWorld();
  world.skew[whose] = ms;
  await expect(catchUp(world)).rejects.toThrow('set the clocks');
  world.skew[whose] = 0;
  expect(await catchUp(world)).toEqual([0]);
});

test('no tick repeats when all clocks are set back', async () => {
  const world = await startWorld();
  await catchUp(world);
  Object.assign(world.skew, { workerMs: -DAY_MS, replicaMs: -DAY_MS });
  expect(await catchUp(world)).toEqual([]);
  world.pass(DAY_MS + MINUTE_MS);
  expect(await catchUp(world)).toEqual([1]);
});

test('a key that holds something else is reported and left alone', async () => {
  const world = await startWorld();
  await world.store.put('cron', '{}');
  await expect(catchUp(world)).rejects.toThrow('does not hold a tick');
  expect(await world.store.getJson('cron')).toEqual({});
});

test.each([1, 2])('under faults, each tick commits once and in order: seed %i', async (seed) => {
  const world = await startWorld();
  const random = new Random(seed);
  await catchUp(world);
  const faults = await runWithFaults(world, random, (worker) => {
    world.skew.workerMs = random.between(-3_000, 3_000);
    return runTick(worker, ALL, count);
  });
  world.skew.workerMs = 0;
  world.pass(LOCK_MS);
  await catchUp(world);

  const items = await world.store.list({ prefix: 'n/', order: 'revision' }).toArray();
  const length = Math.floor(world.replica.timeMs / MINUTE_MS) + 1;
  expect(faults).toEqual(['kill', 'loss', 'pause']);
  expect(items.map(({ key, text }) => [key, text])).toEqual(
    Array.from({ length }, (_, at) => [`n/${at}`, '1']),
  );
});
