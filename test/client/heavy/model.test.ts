/** Mirrors, registrations and locks under seeded faults and changes. `MODEL_SEEDS=3000` runs more seeds. */
import { expect, onTestFinished, test, vi } from 'vitest';
import {
  connect,
  type Lease,
  type Lock,
  type Mirror,
  type Registration,
} from '../../../src/client/client.ts';
import { Random } from '../../harness/simulator/random.ts';
import { useFakeClock } from '../../support/fake-clock.ts';
import { ModelCluster } from '../model-cluster.ts';
import { A, B } from '../replicas.ts';

const SEEDS = Array.from({ length: Number(process.env['MODEL_SEEDS'] ?? 20) }, (_, at) => at + 1);
const KEYS = ['m/a', 'm/b', 'm/c', 'm/d', 'm/e', 'other'];
/** Five seconds, and the longest delay of a response. */
const CURRENT_MS = 9_000;

function start(seed: number) {
  useFakeClock();
  const random = new Random(seed);
  const jitter = vi.spyOn(Math, 'random').mockImplementation(() => random.next());
  onTestFinished(() => jitter.mockRestore());
  const cluster = new ModelCluster(random);
  cluster.secrets = ['0'];
  const token = (): string => cluster.secrets.at(-1) ?? '';
  const store = connect(random.chance(0.5) ? [A] : [A, B], { fetch: cluster.fetch, token });
  const compacting = random.pick([0, 0, 0.2]);
  cluster.onRequest = () => void (random.chance(compacting) && cluster.compact());
  const rotate = (hasOverlap: boolean): void =>
    cluster.changeAccess({ secrets: [...(hasOverlap ? [token()] : []), `${Number(token()) + 1}`] });
  const disturb = async (): Promise<void> => {
    if (random.chance(0.1)) rotate(random.chance(0.5));
    cluster.loss = random.pick([0, 0.1, 0.3]);
    if (random.chance(0.04)) cluster.silentUntilMs = performance.now() + random.between(1, 15_000);
    if (random.chance(0.04)) cluster.oldest = cluster.now.revision;
    if (random.chance(0.02)) cluster.restore();
    // A pause of the process: time passes, but no promise continues.
    if (random.chance(0.03)) vi.advanceTimersByTime(3_500);
    await vi.advanceTimersByTimeAsync(random.pick([0, 30, 300, 2_000]));
  };
  const heal = (): void =>
    void Object.assign(cluster, { loss: 0, silentUntilMs: 0, onRequest: undefined });
  return { cluster, disturb, heal, random, rotate, store };
}

function stateOf(copy: { get(key: string): unknown }): string {
  return KEYS.slice(0, -1)
    .map((key) => copy.get(key))
    .join();
}

async function settled<T>(promise: Promise<T>): Promise<T> {
  const state = { isOver: false };
  void Promise.allSettled([promise]).then(() => (state.isOver = true));
  while (!state.isOver) await vi.advanceTimersByTimeAsync(100);
  return promise;
}

test.each(SEEDS)('seed %i: a mirror shows only states of the store, in order', async (seed) => {
  const { cluster, disturb, heal, random, store } = start(seed);
  const stateAt = (revision: number) =>
    KEYS.slice(0, -1)
      .map((key) => cluster.at(revision).keys.get(key)?.value)
      .join();
  const replayed = new Map<string, unknown>();
  const events: { revision: number; shown: string; replayed: string }[] = [];
  const statuses = [true];
  const validate = async (value: unknown) => {
    if (random.chance(0.2)) await new Promise((resolve) => setTimeout(resolve, 20));
    return { value };
  };
  const mirror: Mirror<unknown> = await settled(
    store.json({ '~standard': { version: 1, validate } }).mirror('m/', {
      onStatus: (isCurrent) => statuses.push(isCurrent),
      onChange: ({ changes, revision }) => {
        for (const { key, value } of changes) replayed.set(key, value);
        events.push({ revision, shown: stateOf(mirror), replayed: stateOf(replayed) });
      },
    }),
  );
  for (let step = 0; step < 30; step += 1) {
    const keys = random.shuffle(KEYS).slice(0, random.between(1, 4));
    cluster.write(keys.map((key) => [key, random.chance(0.3) ? undefined : `${step}`]));
    const before = mirror.revision;
    await disturb();
    const due = cluster.versions.findLast(({ atMs }) => atMs < performance.now() - CURRENT_MS);
    const least = Math.max(before, mirror.isCurrent ? (due?.revision ?? 0) : 0);
    expect([stateOf(mirror), Math.max(least, mirror.revision), statuses.at(-1)]).toEqual([
      stateAt(mirror.revision),
      mirror.revision,
      mirror.isCurrent,
    ]);
  }
  heal();
  cluster.write([['other', 'last']]);
  await settled(mirror.waitFor(cluster.now.revision, { timeoutMs: 15_000 }));
  await vi.advanceTimersByTimeAsync(3_000);
  const reports = statuses.length;
  await vi.advanceTimersByTimeAsync(6_000);
  expect([mirror.isCurrent, statuses.length]).toEqual([true, reports]);
  expect(stateOf(replayed)).toBe(stateAt(cluster.now.revision));
  const touching = cluster.versions.filter(({ changed }) => changed.some((key) => key !== 'other'));
  const expected = cluster.oldest === 0 ? touching : events;
  expect(events).toEqual(
    expected.map(({ revision }) => ({
      revision,
      shown: stateAt(revision),
      replayed: stateAt(revision),
    })),
  );
  await settled(store.close());
  expect([cluster.streams.size, vi.getTimerCount()]).toEqual([0, 0]);
});

test.each(SEEDS)('seed %i: one of two rivals has the key, and neither overwrites', async (seed) => {
  const { cluster, disturb, heal, random, store } = start(seed);
  const owners = new Map<string, Registration>();
  const told = { anna: '', bert: '' };
  const register = async (name: keyof typeof told): Promise<void> => {
    const [onLost, onRestored] = [() => (told[name] += '-'), () => (told[name] += '+')];
    const options = { ttlMs: 3_000, waitMs: Infinity, onLost, onRestored };
    owners.set(name, await store.register('k', name, options));
  };
  await settled(register('anna'));
  const rival = register('bert').catch(() => undefined);
  for (let step = 0; step < 20; step += 1) {
    if (random.chance(0.2)) cluster.write([['k', random.chance(0.7) ? undefined : 'by hand']]);
    if (random.chance(0.05)) for (const id of cluster.leases.keys()) cluster.revoke(id);
    await disturb();
    for (const name of ['anna', 'bert'] as const) {
      expect(told[name]).toMatch(
        owners.get(name)?.isRegistered === false ? /^(-\+)*-$/ : /^(-\+)*$/,
      );
    }
  }
  heal();
  if (cluster.now.keys.get('k')?.value === 'by hand') cluster.write([['k', undefined]]);
  const registered = () => [...owners].filter(([, one]) => one.isRegistered).map(([name]) => name);
  const isAgreed = () => registered().join() === cluster.now.keys.get('k')?.value;
  // Delayed requests arrive first. Then a plain watch may take 35 s to give up a silent stream.
  for (let s = 0; s < 5 || (s < 45 && !isAgreed()); s += 1)
    await vi.advanceTimersByTimeAsync(1_000);
  expect(registered()).toEqual([cluster.now.keys.get('k')?.value]);
  expect(cluster.overwrites).toEqual([]);
  const before = { ...told };
  await settled(Promise.all([store.close(), rival]));
  await vi.advanceTimersByTimeAsync(10_000);
  expect([told, cluster.now.keys.size, vi.getTimerCount()]).toEqual([before, 0, 0]);
});

test.each(SEEDS)('seed %i: a current mirror shows what its token may read', async (seed) => {
  const { cluster, disturb, heal, random, rotate, store } = start(seed);
  const rights = [{ hidden: cluster.hidden, untilMs: Infinity }];
  const changeRights = (): void => {
    for (const one of rights) one.untilMs = Math.min(one.untilMs, performance.now());
    cluster.changeAccess({ hidden: KEYS.slice(1, -1).filter(() => random.chance(0.3)) });
    rights.push({ hidden: cluster.hidden, untilMs: Infinity });
  };
  const { onRequest } = cluster;
  cluster.onRequest = (...request) => {
    onRequest?.(...request);
    if (random.chance(0.1)) changeRights();
  };
  cluster.write(KEYS.map((key) => [key, '0']));
  const mirror = await settled(store.json().mirror('m/', { allowPartial: true }));
  const listedWith = ({ hidden }: { readonly hidden: readonly string[] }): string =>
    stateOf({
      get: (key) =>
        hidden.includes(key) ? undefined : cluster.at(mirror.revision).keys.get(key)?.value,
    });
  for (let step = 1; step < 30; step += 1) {
    if (random.chance(0.2)) changeRights();
    cluster.write([[random.pick(KEYS), `${step}`]]);
    await disturb();
    const sinceMs = mirror.isCurrent ? performance.now() - CURRENT_MS : -1;
    const allowed = rights.filter(({ untilMs }) => untilMs > sinceMs).map(listedWith);
    expect(allowed).toContain(stateOf(mirror));
  }
  heal();
  await vi.advanceTimersByTimeAsync(15_000);
  expect([mirror.isCurrent, stateOf(mirror)]).toEqual([true, listedWith(cluster)]);
  rotate(true);
  await vi.advanceTimersByTimeAsync(3_000);
  expect([...cluster.streams].filter(({ secret }) => secret === cluster.secrets[0])).toEqual([]);
  await settled(store.close());
});

test.each(SEEDS)('seed %i: `keepLastValid` shows only whole, valid revisions', async (seed) => {
  const { cluster, disturb, heal, random, store } = start(seed);
  const replayed = new Map<string, unknown>();
  const mirror = await settled(
    store.json().mirror('m/', {
      keepLastValid: true,
      onInvalid: () => undefined,
      onChange: ({ changes }) => changes.forEach(({ key, value }) => replayed.set(key, value)),
    }),
  );
  const stored = () => stateOf({ get: (key) => cluster.at(mirror.revision).keys.get(key)?.value });
  for (let step = 0; step < 30; step += 1) {
    const keys = random.shuffle(KEYS).slice(0, random.between(1, 4));
    const value = () => (random.chance(0.1) ? 'typo' : random.chance(0.3) ? undefined : `${step}`);
    cluster.write(keys.map((key) => [key, value()]));
    await disturb();
    expect([stateOf(mirror), stateOf(replayed)]).toEqual([stored(), stored()]);
  }
  heal();
  const typos = [...cluster.now.keys].filter(([, { value }]) => value === 'typo');
  cluster.write(typos.map(([key]) => [key, undefined]));
  await settled(mirror.waitFor(cluster.now.revision, { timeoutMs: 15_000 }));
  expect([stateOf(mirror), stateOf(replayed)]).toEqual([stored(), stored()]);
  await settled(store.close());
});

test.each(SEEDS)(
  'seed %i: a registration ends up with the value that was set last',
  async (seed) => {
    const { cluster, disturb, heal, random, store } = start(seed);
    const me = await settled(store.register('k', 'anna 0', { ttlMs: 3_000, waitMs: 0 }));
    const numbers = () => cluster.versions.map(({ keys }) => Number(keys.get('k')?.value.slice(5)));
    const unwritten: number[] = [];
    let last = 0;
    for (let step = 1; step < 25; step += 1) {
      if (random.chance(0.1)) cluster.write([['k', undefined]]);
      if (random.chance(0.1)) for (const id of cluster.leases.keys()) cluster.revoke(id);
      if (random.chance(0.4)) {
        last = step;
        const confirm = () => numbers().some((one) => one >= step) || unwritten.push(step);
        me.set(`anna ${step}`).then(confirm, () => undefined);
      }
      await disturb();
    }
    heal();
    await vi.advanceTimersByTimeAsync(45_000);
    expect([me.isRegistered, numbers().at(-1), unwritten, cluster.overwrites]).toEqual([
      true,
      last,
      [],
      [],
    ]);
    await settled(store.close());
    expect(cluster.now.keys.size).toBe(0);
  },
);

test.each(SEEDS)('seed %i: no lock or lease outlasts its handle', async (seed) => {
  const { cluster, disturb, heal, random, store } = start(seed);
  const handles = new Set<Lock | Lease>();
  const calls: Promise<unknown>[] = [];
  for (let step = 0; step < 30; step += 1) {
    const caller = new AbortController();
    setTimeout(() => caller.abort(), random.pick([5, 15, 30, 3_000, 30_000]));
    const options = {
      ttlMs: 3_600_000,
      signal: caller.signal,
      timeoutMs: random.pick([50, 5_000]),
    };
    const call = random.chance(0.7)
      ? store.lock(random.pick(['a', 'b']), options)
      : store.lease(options);
    calls.push(
      call.then(
        (held) => handles.add(held),
        () => undefined,
      ),
    );
    for (const held of handles) {
      if (random.chance(0.3) && handles.delete(held))
        calls.push(held.release().catch(() => undefined));
    }
    await disturb();
    expect([...handles].filter((held) => !cluster.leases.has(leaseOf(held)))).toEqual([]);
  }
  heal();
  await settled(Promise.all(calls));
  await vi.advanceTimersByTimeAsync(30_000);
  expect(new Set(cluster.leases.keys())).toEqual(new Set([...handles].map(leaseOf)));
  await settled(store.close());
  expect([cluster.leases.size, vi.getTimerCount()]).toEqual([0, 0]);
});

test.each(SEEDS)('seed %i: a lost lock is given back, but not within its grace', async (seed) => {
  const { cluster, random, store } = start(seed);
  const graceMs = random.pick([1_000, 5_000]);
  const lock = await settled(store.lock('a', { ttlMs: 60_000, graceMs }));
  const outageMs = random.between(57_000, 70_000);
  cluster.halt(outageMs);
  await vi.advanceTimersByTimeAsync(57_000 + graceMs - 200);
  expect([lock.signal.aborted, cluster.locks.size]).toEqual([true, 1]);
  await vi.advanceTimersByTimeAsync(25_000);
  expect(cluster.locks.size).toBe(0);
  await settled(store.close());
});

function leaseOf(held: Lock | Lease): string {
  return 'id' in held ? held.id : held.lease;
}

const jwtOf = (serial: number): string => `eyJhbGciOiJFUzI1NiJ9.${serial}.signature`;

test.each(SEEDS)('seed %i: nothing notices a JWT that is replaced a moment late', async (seed) => {
  const { cluster, random } = start(seed);
  let file = jwtOf(0);
  cluster.secrets = [file];
  cluster.onRequest = undefined;
  const store = connect([A, B], { fetch: cluster.fetch, token: () => file });
  const lost: unknown[] = [];
  const mirror = await settled(store.json().mirror('m/'));
  const lease = await settled(store.lease({ ttlMs: 9_000 }));
  await settled(store.register('k', 'anna', { ttlMs: 9_000, onLost: (why) => lost.push(why) }));
  const seen: unknown[] = [];
  const watching = (async () => {
    for await (const { item } of store.watch({ prefix: 'm/', since: 0 })) seen.push(item?.text);
  })().catch((error: unknown) => lost.push(error));
  const written: string[] = [];
  const passWith = async (ms: number): Promise<void> => {
    cluster.write([['m/a', `${written.push(`${written.length + 1}`)}`]]);
    await vi.advanceTimersByTimeAsync(ms);
  };
  for (let serial = 1; serial < 10; serial += 1) {
    cluster.secrets = [file, jwtOf(serial)];
    if (random.chance(0.3)) file = jwtOf(serial);
    await passWith(random.between(0, 3_000));
    cluster.changeAccess({ secrets: [jwtOf(serial)] });
    await passWith(random.between(0, 4_000));
    file = jwtOf(serial);
    await passWith(random.between(1_000, 15_000));
  }
  await vi.advanceTimersByTimeAsync(3_000);
  expect([lost, lease.signal.reason, seen]).toEqual([[], undefined, written]);
  expect([mirror.isCurrent, mirror.get('m/a')]).toEqual([true, written.length]);
  // Without a next one, the holders learn that they are out.
  cluster.changeAccess({ secrets: ['another'] });
  await vi.advanceTimersByTimeAsync(11_000);
  expect([lost.length, lease.signal.aborted, mirror.isCurrent]).toEqual([2, true, false]);
  await settled(Promise.all([store.close(), watching]));
});
