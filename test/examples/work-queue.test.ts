/* oxlint-disable no-thenable -- the name is the API's */
import { expect, test, vi } from 'vitest';
import { type Handler, type Job, WorkQueue } from '../../examples/typescript/work-queue.ts';
import { ConditionFailed } from '../../src/client/client.ts';
import { Random } from '../harness/simulator/random.ts';
import { counted, DAY_MS, losingResponses, runWithFaults, startWorld } from './workers.ts';

const succeed: Handler = async ({ id }) => counted(id);
const fail: Handler = () => Promise.reject(new Error('poison'));

async function start(attempts = 3) {
  const world = await startWorld();
  return { ...world, queue: new WorkQueue(world.worker(), 'q', { attempts }) };
}

/** Takes a job and never returns it, as a killed worker does. */
function abandon(queue: WorkQueue): Promise<Job> {
  return new Promise((resolve, reject) => {
    queue.runNext((job) => new Promise(() => resolve(job))).then(reject, reject);
  });
}

test('jobs are taken in the order in which they are due', async () => {
  const { pass, queue } = await start();
  await queue.add('a', 'later', 200);
  await queue.add('b/ü', 'sooner', 100 / 3);
  await expect(queue.add('c', '', Number.NaN)).rejects.toThrow('check the delay');
  expect(await queue.runNext(succeed)).toBe('idle');
  pass(200);
  expect(await abandon(queue)).toMatchObject({ id: 'b/ü', payload: 'sooner', attempt: 1 });
  expect(await abandon(queue)).toMatchObject({ id: 'a' });
});

test('an outage counts towards a delay, and later delays are as long as ever', async () => {
  const { pass, queue, skew } = await start();
  await queue.add('before', '', 60_000);
  // All wall clocks move on, while cluster time stands still.
  Object.assign(skew, { workerMs: 50_000, replicaMs: 50_000 });
  await queue.add('after', '', 20_000);
  for (const id of ['before', 'after']) {
    pass(9_999);
    expect(await queue.runNext(succeed)).toBe('idle');
    pass(1);
    expect(await abandon(queue)).toMatchObject({ id });
  }
});

test("a replica's clock alone makes no job due", async () => {
  const { queue, skew } = await start();
  await queue.add('a', '', 60_000);
  Object.assign(skew, { workerMs: 5_000, replicaMs: DAY_MS });
  expect(await queue.runNext(succeed)).toBe('idle');
});

test('an id is added once until a day after it is done, and then leaves nothing behind', async () => {
  const { pass, queue, values } = await start();
  for (const outcome of ['done', 'idle']) {
    await queue.add('a', '');
    pass(1);
    await queue.add('a', '');
    expect(await queue.runNext(succeed)).toBe(outcome);
  }
  pass(DAY_MS);
  expect(Object.keys(await values('q/'))).toEqual(['clock']);
});

test.each([0, DAY_MS, -DAY_MS])(
  "a killed worker's job returns after attemptMs, though clocks are wrong by %i ms",
  async (ms) => {
    const { pass, queue, skew } = await start();
    await queue.add('a', '');
    skew.workerMs = ms;
    const first = await abandon(queue);
    skew.workerMs = -ms;
    pass(29_999);
    expect(await queue.runNext(succeed)).toBe('idle');
    pass(1);
    const second = await abandon(queue);
    expect([second.attempt, second.fence.revision > first.fence.revision]).toEqual([2, true]);
  },
);

test.each([
  ['finish', succeed],
  ['fail', fail],
])('a paused worker cannot %s a job that was taken from it', async (_, end) => {
  const { pass, queue, store, values } = await start();
  await queue.add('a', '');
  let refusal: unknown;
  const outcome = await queue.runNext(async (job) => {
    pass(30_000);
    await queue.runNext(succeed);
    refusal = await store
      .transaction({ if: [job.fence], then: counted('a') })
      .catch((error) => error);
    return end(job);
  });
  expect(refusal).toBeInstanceOf(ConditionFailed);
  expect([outcome, await values('n/'), await values('q/due/')]).toEqual(['late', { a: '1' }, {}]);
});

test('lost responses neither repeat a job nor use up an attempt', async () => {
  const { values, worker } = await start();
  const queue = new WorkQueue(worker(losingResponses()), 'q', { attempts: 1 });
  await queue.add('a', '');
  expect([await queue.runNext(succeed), await values('n/')]).toEqual(['done', { a: '1' }]);
});

test.each<[string, Handler, string]>([
  ['throws', fail, 'poison'],
  ['returns refused writes', async () => counted('text'), 'number'],
])('a job that %s backs off, lets others pass, and ends up dead', async (_, handle, error) => {
  const { pass, queue, store, values } = await start();
  await store.put('n/text', 'x');
  await queue.add('bad', 'payload');
  for (const backoffMs of [1_000, 2_000]) {
    expect(await queue.runNext(handle)).toBe('retry');
    await queue.add(`good ${backoffMs}`, '');
    pass(backoffMs - 1);
    expect([await queue.runNext(succeed), await queue.runNext(handle)]).toEqual(['done', 'idle']);
    pass(1);
  }
  expect(await queue.runNext(handle)).toBe('dead');
  expect([await values('q/dead/'), await values('q/due/')]).toEqual([{ bad: 'payload' }, {}]);
  expect(await store.getJson('q/ids/bad')).toContain(error);
});

test('a job that kills its workers ends up dead', async () => {
  const { pass, queue, values } = await start();
  await queue.add('bad', 'payload');
  for (const attempt of [1, 2, 3]) {
    expect(await abandon(queue)).toMatchObject({ attempt });
    pass(30_000);
  }
  expect([await queue.runNext(succeed), await values('q/dead/')]).toEqual([
    'dead',
    { bad: 'payload' },
  ]);
});

test('workers that race for jobs each get a different one', async () => {
  const { queue } = await start();
  const ids = ['a', 'b', 'c', 'd', 'e', 'f'];
  await Promise.all(ids.map((id) => queue.add(id, '')));
  const jobs = await Promise.all(ids.map(() => abandon(queue)));
  expect(jobs.map(({ id }) => id).toSorted()).toEqual(ids);
});

test.each([2, 25])(
  'a job costs the same with %i each of finished, dead, running, delayed and waiting jobs',
  async (length) => {
    const { queue, replica, store, worker } = await start(1);
    const add = async (kind: string, delayMs = 0): Promise<void> => {
      const all = await Promise.all(
        Array.from({ length }, (_, at) => queue.addition(`${kind}${at}`, '', delayMs)),
      );
      await store.transaction({ then: all });
    };
    const ends = [() => queue.runNext(succeed), () => queue.runNext(fail), () => abandon(queue)];
    for (const [kind, end] of ends.entries()) {
      await add(`${kind}-`);
      for (let at = 0; at < length; at += 1) await end();
    }
    await add('delayed', DAY_MS);

    // Items are counted at the server's store, where a sorted or filtered list would read them all.
    let [requests, items] = [0, 0];
    const page = replica.store.page.bind(replica.store);
    vi.spyOn(replica.store, 'page').mockImplementation((query, done) =>
      page(query, (error, found) => {
        if (found.type === 'page') items += found.entries.length;
        done(error, found);
      }),
    );
    const scan = vi.spyOn(replica.store, 'keys');
    const measured = new WorkQueue(
      worker((send) => ((requests += 1), send())),
      'q',
    );
    const cost = async (): Promise<object> => {
      [requests, items] = [0, 0];
      scan.mockClear();
      const outcome = await measured.runNext(succeed);
      return { outcome, requests, items, scans: scan.mock.calls.length };
    };
    expect(await cost()).toEqual({ outcome: 'idle', requests: 2, items: 0, scans: 0 });
    await add('waiting');
    expect(await cost()).toEqual({ outcome: 'done', requests: 4, items: 1, scans: 0 });
  },
);

test.each([1, 2, 3])('under faults, each job commits once or is dead: seed %i', async (seed) => {
  const { queue, ...world } = await start();
  const random = new Random(seed);
  const picks = new Random(seed);
  vi.spyOn(Math, 'random').mockImplementation(() => picks.next());
  const ids = Array.from({ length: 40 }, (_, at) => `${at % 8 === 0 ? 'bad' : 'good'}${at}`);
  for (const id of ids) await queue.add(id, '', random.between(0, 600_000));
  const attempts: string[] = [];
  const handle: Handler = (job) => {
    attempts.push(`${job.id} ${job.attempt}`);
    return job.id.startsWith('bad') || random.chance(0.2) ? fail(job) : succeed(job);
  };
  const faults = await runWithFaults(world, random, (worker) => {
    world.skew.workerMs = random.between(-DAY_MS, DAY_MS);
    return new WorkQueue(worker, 'q', { attempts: 3 }).runNext(handle);
  });
  do world.pass(600_000);
  while ((await queue.runNext(handle)) !== 'idle');

  const [done, dead] = [await world.values('n/'), await world.values('q/dead/')];
  expect(faults).toEqual(['kill', 'loss', 'pause']);
  expect([...Object.keys(done), ...Object.keys(dead)].toSorted()).toEqual(ids.toSorted());
  expect(new Set(Object.values(done))).toEqual(new Set(['1']));
  expect(attempts).toEqual([...new Set(attempts)].filter((one) => / [123]$/.test(one)));
});

test('wrong arguments from JavaScript are refused', async () => {
  const { queue, store } = await start();
  await expect(queue.add('a', '', JSON.parse('"50"'))).rejects.toThrow('check the delay');
  await expect(queue.add(JSON.parse('null'), '')).rejects.toThrow('needs an id');
  expect(() => new WorkQueue(store, 'q', JSON.parse('{"attempts":null}'))).toThrow('attempts');
});
