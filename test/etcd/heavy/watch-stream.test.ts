import { describe, expect, test, vi } from 'vitest';
import type { Incoming } from '../../../src/etcd/protocol/messages.ts';
import { bytes, type CallOptions, type Client, ServiceWorld, text } from '../service-world.ts';

type Request = Incoming<'WatchRequest'>;
type Stream = Client<'Watch'>;

const NOTHING: Request = { create_request: null, cancel_request: null, progress_request: null };
const PROGRESS: Request = { ...NOTHING, progress_request: {} };

function create(
  key: string,
  end = '',
  more: Partial<Incoming<'WatchCreateRequest'>> = {},
): Request {
  const flags = { progress_notify: false, prev_kv: false, fragment: false };
  const rest = { start_revision: 0, watch_id: 0, filters: [], ...flags, ...more };
  return { ...NOTHING, create_request: { key: bytes(key), range_end: bytes(end), ...rest } };
}

const MANY_WATCHES = Array.from({ length: 1_000 }, () => create('a'));

function cancel(id: number): Request {
  return { ...NOTHING, cancel_request: { watch_id: id } };
}

function watch(world: ServiceWorld, requests: readonly Request[], options?: CallOptions): Stream {
  const stream = world.open('Watch', options);
  stream.request(...requests);
  world.settle();
  return stream;
}

/** Such as `a@2` for a put, and `-a@3` for a delete. */
function eventsOf({ responses }: Stream, id = 0): string[] {
  return responses
    .flatMap(({ events = [], watch_id }) => (watch_id === id ? events : []))
    .map(({ kv, type }) => `${type === 1 ? '-' : ''}${text(kv?.key)}@${kv?.mod_revision}`);
}

function promisesOf({ responses }: Stream, id: number): (number | undefined)[] {
  return responses
    .filter((one) => one.watch_id === id && !one.created && !one.canceled && !one.events)
    .map(({ header }) => header?.revision);
}

/**
 * Headers never go back, and no event comes after a promise that covers it. Go's client also drops
 * events that precede their `created`, and loses whatever comes between the fragments of a response.
 */
function expectHonest({ responses }: Stream): void {
  const revisions = responses.map(({ header }) => header?.revision ?? 0);
  expect(revisions).toEqual(revisions.toSorted((a, b) => a - b));
  const promised = new Map<number | undefined, number>();
  const late = responses.filter(({ canceled, created, events, header, watch_id: id }) => {
    if (!events && !created && !canceled) promised.set(id, header?.revision ?? 0);
    const covered = Math.max(promised.get(id) ?? 0, promised.get(-1) ?? 0);
    return events?.some(({ kv }) => (kv?.mod_revision ?? 0) <= covered);
  });
  expect(late).toEqual([]);
  const known = new Set<number | undefined>([-1]);
  const lost = responses.filter(({ created, watch_id: id }, at) => {
    if (created) known.add(id);
    const before = responses[at - 1];
    return !known.has(id) || (before?.fragment === true && before.watch_id !== id);
  });
  expect(lost).toEqual([]);
}

test('an oversized revision comes as adjacent fragments, but only to watches of much of it', () => {
  const world = new ServiceWorld({
    replicaLimits: { changedKeys: 2 },
    limits: { requestBytes: 200 },
  });
  const keys = ['k1', 'k2', 'k3', 'k4', 'k5', 'k6', 'k7'];
  for (const key of keys) world.put(key);
  world.settle();
  const stream = watch(world, [
    create('k', 'l'),
    create('k', 'l', { prev_kv: true }),
    create('k1', 'k3'),
    create('k', 'l', { filters: [1] }),
  ]);
  const value = bytes('v');
  const put = { type: 'put', key: 'k0', value, contentType: '' } as const;
  const whenMet = [put, { type: 'deleteKeys', start: 'k1' } as const];
  world.write({ type: 'transaction', guards: [], whenMet });
  stream.request(PROGRESS);
  world.put('k1');
  world.settle();
  const all = ['k0@9', ...keys.map((key) => `-${key}@9`), 'k1@10'];
  expect([0, 1, 2, 3].map((id) => eventsOf(stream, id))).toEqual([
    all,
    all,
    ['-k1@9', '-k2@9', 'k1@10'],
    ['k0@9', 'k1@10'],
  ]);
  const { responses } = stream;
  const joins = responses.flatMap(({ fragment, watch_id }, at) =>
    fragment ? [`${watch_id} ${responses[at + 1]?.watch_id}`] : [],
  );
  expect(new Set(joins)).toEqual(new Set(['0 0', '1 1']));
  expectHonest(stream);
});

describe('a stream of watches', () => {
  test('gives each watch an id and the events of its keys, also after a half-close', () => {
    const world = new ServiceWorld();
    const ranges = [
      create('b'),
      create('b', 'c', { watch_id: 1 }),
      create('a', 'bb'),
      create('bb', '\0'),
    ];
    const stream = watch(world, [...ranges, create('', '\0'), NOTHING]);
    stream.request(null);
    expect(stream.responses).toMatchObject(
      [0, 1, 2, 3, 4].map((id) => ({ watch_id: id, created: true, header: { revision: 1 } })),
    );
    for (const key of ['a', 'b', 'bb', 'c']) world.put(key);
    world.grant(7);
    world.settle();
    expect([0, 1, 2, 3, 4].map((id) => eventsOf(stream, id).join(' '))).toEqual([
      'b@3',
      'b@3 bb@4',
      'a@2 b@3',
      'bb@4 c@5',
      'a@2 b@3 bb@4 c@5',
    ]);
  });

  test('refuses a watch that cannot be, and continues', () => {
    const world = new ServiceWorld();
    const stream = watch(world, [
      create('a', '', { watch_id: 5 }),
      create('a', '', { watch_id: 5 }),
      create('b', 'b'),
      create('a', '', { start_revision: -1 }),
      create('a', '', { watch_id: -1 }),
      create('k'.repeat(5_000)),
    ]);
    const refused = { watch_id: -1, created: true, canceled: true };
    expect(stream.responses).toMatchObject([
      { watch_id: 5 },
      { ...refused, cancel_reason: 'mvcc: duplicate watch ID provided on the WatchStream' },
      { ...refused, cancel_reason: 'mvcc: watcher range is empty' },
      refused,
      refused,
      { watch_id: 0, created: true },
    ]);
  });

  test('cancels a watch, and says nothing about an unknown one', () => {
    const world = new ServiceWorld();
    const stream = watch(world, [create('a'), create('a'), cancel(9), cancel(0), cancel(0)]);
    world.put('a');
    world.settle();
    expect(stream.responses.slice(2)).toMatchObject([
      { watch_id: 0, canceled: true },
      { watch_id: 1 },
    ]);
  });

  test('counts watches over all streams, and frees those of a stream that ends', () => {
    const world = new ServiceWorld({ limits: { watches: 2 } });
    const first = watch(world, [create('a'), create('b'), create('c')]);
    expect(first.responses[2]?.cancel_reason).toContain('too many requests');
    expect(watch(world, [create('c')]).failure?.code).toBe(14);
    first.call.abandon();
    const { responses } = watch(world, [create('c'), create('d')]);
    expect(responses.map(({ watch_id }) => watch_id)).toEqual([0, 1]);
  });

  test('takes only so many requests from a client that does not read', () => {
    const world = new ServiceWorld();
    const stream = world.open('Watch');
    stream.isReading = false;
    stream.request(...Array.from({ length: 1_000 }, () => create('a')));
    world.settle();
    expect(stream.responses).toHaveLength(1);
    expect(stream.unsent.length).toBeGreaterThan(400);
    stream.readOn();
    world.settle();
    expect(stream.responses.map(({ watch_id }) => watch_id)).toEqual([...Array(1_000).keys()]);
  });

  test('sends the waiting events of many watches in several turns, each once', () => {
    const world = new ServiceWorld();
    const stream = watch(world, MANY_WATCHES);
    stream.responses.length = 0;
    stream.isReading = false;
    world.put('a');
    world.settle();
    stream.readOn();
    expect(stream.responses.length).toBeLessThan(MANY_WATCHES.length / 2);
    world.settle();
    const told = stream.responses.map(({ watch_id: id = 0 }) => id);
    expect(told.toSorted((a, b) => a - b)).toEqual([...MANY_WATCHES.keys()]);
  });

  test('closes many watches in several turns, and frees all their places', () => {
    const world = new ServiceWorld({ limits: { watches: MANY_WATCHES.length } });
    const first = watch(world, MANY_WATCHES);
    const { capacity, resumePoints } = first.call.port.api;
    const closed = vi.spyOn(resumePoints, 'delete');
    vi.spyOn(capacity.turns, 'isSpent').mockReturnValueOnce(true);
    first.call.abandon();
    expect(closed.mock.calls.length).toBeLessThan(MANY_WATCHES.length / 2);
    world.put('a');
    world.settle();
    const { responses } = watch(world, MANY_WATCHES);
    expect(responses.filter(({ canceled }) => canceled !== true)).toHaveLength(MANY_WATCHES.length);
  });

  test('needs the right to read the whole range', () => {
    const world = new ServiceWorld({ isGuarded: true });
    const token = world.createToken('web', [{ allow: 'read', keys: 'web/' }]);
    const { responses } = watch(world, [create('web/', 'web0'), create('w', 'x')], { token });
    expect(responses.map(({ cancel_reason }) => cancel_reason)).toEqual([
      undefined,
      'rpc error: code = PermissionDenied desc = etcdserver: permission denied',
    ]);
  });
});

describe('the events of a watch', () => {
  test('begin at the start revision, which may be in the future', () => {
    const world = new ServiceWorld();
    for (let count = 0; count < 3; count += 1) world.put('a');
    const stream = watch(
      world,
      [3, 6].map((start) => create('a', '', { start_revision: start })),
    );
    for (let count = 0; count < 2; count += 1) world.put('a');
    world.settle();
    expect(eventsOf(stream, 0)).toEqual(['a@3', 'a@4', 'a@5', 'a@6']);
    expect(eventsOf(stream, 1)).toEqual(['a@6']);
    expectHonest(stream);
  });

  test('are filtered, and have the previous value if asked', () => {
    const world = new ServiceWorld();
    const requests = [{ filters: [0], prev_kv: true }, { filters: [1] }, { filters: [0, 1] }];
    const stream = watch(
      world,
      requests.map((more) => create('a', '', more)),
    );
    world.put('a', 'old');
    world.delete('a');
    world.settle();
    const kv = { key: bytes('a'), create_revision: 2, mod_revision: 2, version: 1, lease: 0 };
    const [put, deleted, ...rest] = stream.responses.slice(3);
    expect(put).toMatchObject({ watch_id: 1, events: [{ kv, prev_kv: undefined }] });
    expect(deleted).toMatchObject({ watch_id: 0, events: [{ type: 1, prev_kv: kv }] });
    expect(deleted?.events?.[0]?.kv).toEqual({ key: bytes('a'), mod_revision: 3 });
    expect(text(deleted?.events?.[0]?.prev_kv?.value)).toBe('old');
    expect(rest).toEqual([]);
  });

  test('of an expired lease come in one response, in the order of the keys', () => {
    const world = new ServiceWorld();
    const lease = world.grant(1, 2_000);
    for (const key of ['c', 'a', 'b']) world.put(key, 'v', lease);
    const stream = watch(world, [create('\0', '\0')]);
    world.until(() => stream.responses.length === 2);
    expect(eventsOf(stream)).toEqual(['-a@6', '-b@6', '-c@6']);
  });

  test('of one large revision come in fragments only if asked', () => {
    const world = new ServiceWorld({ limits: { requestBytes: 2_500 } });
    for (const key of 'abcde') world.put(key, 'x'.repeat(1_000));
    const requests = [true, false].map((fragment) => create('a', 'z', { fragment, prev_kv: true }));
    const stream = watch(world, requests);
    world.write({ type: 'deleteRange', prefix: '' });
    world.settle();
    const shapes = stream.responses
      .slice(2)
      .map((one) => [one.watch_id, one.events?.length, one.fragment]);
    expect(shapes).toEqual([
      [0, 2, true],
      [0, 2, true],
      [0, 1, false],
      [1, 5, false],
    ]);
  });

  test.each([0, 1_000_000])('all reach a slow client, with room for %i bytes', (unsentBytes) => {
    const world = new ServiceWorld({ limits: { unsentBytes } });
    const stream = watch(world, [create('a'), create('b'), create('a', 'c'), create('a')]);
    stream.isReading = false;
    const written = 'abababab'.split('').map((key) => `${key}@${world.put(key)}`);
    stream.request(cancel(3), PROGRESS);
    world.settle();
    expect(stream.responses).toHaveLength(5);
    world.until(() => {
      stream.call.drained();
      return promisesOf(stream, -1).length > 0;
    });
    expect(eventsOf(stream, 0)).toEqual(written.filter((event) => event.startsWith('a')));
    expect(eventsOf(stream, 1)).toEqual(written.filter((event) => event.startsWith('b')));
    expect(eventsOf(stream, 2)).toEqual(written);
    expect(stream.responses.findLast(({ watch_id }) => watch_id === 3)?.canceled).toBe(true);
    expectHonest(stream);
  });

  test('are not held beyond the limit, so a compaction takes them from a slow client', () => {
    const world = new ServiceWorld({ limits: { unsentBytes: 0 } });
    const stream = watch(world, [create('a')]);
    stream.isReading = false;
    for (let count = 0; count < 4; count += 1) {
      world.put('a');
      world.settle();
    }
    world.write({ type: 'compact', revision: 5 });
    world.settle();
    stream.readOn();
    world.settle();
    expect(eventsOf(stream)).toEqual(['a@2']);
    expect(stream.responses.at(-1)).toMatchObject({ canceled: true, compact_revision: 5 });
  });
});

describe('a watch on a replica that is behind', () => {
  test('begins after every acknowledged write, and knows every acknowledged compaction', () => {
    const world = new ServiceWorld();
    world.isolate(world.follower);
    for (let count = 0; count < 3; count += 1) world.put('a');
    world.write({ type: 'compact', revision: 3 });
    const stream = world.open('Watch');
    stream.request(
      ...[0, 2, 3].map((start) => create('a', '', { start_revision: start, prev_kv: true })),
    );
    world.heal();
    world.until(() => stream.responses.length === 5);
    expect(stream.responses[0]?.header?.revision).toBe(4);
    expect(stream.responses.filter(({ watch_id }) => watch_id === 1)).toMatchObject([
      { created: true },
      { canceled: true, compact_revision: 3 },
    ]);
    expect([eventsOf(stream, 0), eventsOf(stream, 2)]).toEqual([[], ['a@3', 'a@4']]);
    const events = stream.responses.flatMap((one) => one.events ?? []);
    expect(events.map(({ prev_kv }) => prev_kv?.mod_revision)).toEqual([undefined, 3]);
  });

  test('is created without a leader, and tells what it missed once there is one', () => {
    const world = new ServiceWorld();
    world.isolate(world.follower);
    world.put('a');
    const stream = watch(world, [create('a')]);
    world.until(() => stream.responses.length === 1);
    expect(stream.responses).toMatchObject([{ created: true, header: { revision: 1 } }]);
    world.heal();
    world.until(() => stream.responses.length === 2);
    expect(eventsOf(stream)).toEqual(['a@2']);
  });

  test('continues when a snapshot replaces the state', () => {
    const logMargins = { slots: 3, bytes: 1e9, ageMs: 1e9, chainBytes: 0, heldBytes: 0 };
    const world = new ServiceWorld({ replicaLimits: { trimMs: 10, flushMs: 10, logMargins } });
    const stream = watch(world, [create('a', '', { progress_notify: true })]);
    const host = world.cluster.host(world.follower);
    const before = host.replica;
    world.isolate(world.follower);
    const written = Array.from({ length: 20 }, () => `a@${world.put('a')}`);
    const leader = world.cluster.host(world.cluster.leader);
    world.until(() => leader.status().floor > host.status().chosenUpTo + 1);
    world.heal();
    world.until(() => eventsOf(stream).length === written.length);
    expect(host.replica).not.toBe(before);
    expect(eventsOf(stream)).toEqual(written);
    expectHonest(stream);
  });
});

test.each([0, 7])(
  '`compact_revision` is the lowest start, after a compaction to %i',
  (revision) => {
    const world = new ServiceWorld({ history: { historyRevisions: 3 } });
    for (let count = 0; count < 9; count += 1) {
      world.put('a');
      // Only a flush deletes history.
      world.settle();
    }
    if (revision > 0) world.write({ type: 'compact', revision });
    const stream = watch(
      world,
      [2, 7, 8].map((start) => create('a', 'b', { start_revision: start, prev_kv: true })),
    );
    const ended = stream.responses.filter(({ canceled }) => canceled);
    expect(ended.map(({ compact_revision }) => compact_revision)).toEqual([8, 8]);
    expect(eventsOf(stream, 2)).toEqual(['a@8', 'a@9', 'a@10']);
  },
);

describe('progress', () => {
  test('is told to a silent watch that asks for it', () => {
    const world = new ServiceWorld({ limits: { progressMs: 1_000 } });
    const asks = { progress_notify: true };
    const stream = watch(world, [
      create('quiet', '', asks),
      create('busy', '', asks),
      create('quiet'),
    ]);
    for (let count = 0; count < 4; count += 1) {
      world.put('busy');
      world.runMs(500);
    }
    expect([0, 1, 2].map((id) => promisesOf(stream, id))).toEqual([[3, 5], [], []]);
  });

  test('on request comes after the whole history of every watch', () => {
    const world = new ServiceWorld();
    const whenMet = Array.from(
      { length: 100 },
      (_, at) => ({ type: 'increment', key: `k${at}`, by: 1 }) as const,
    );
    for (let count = 0; count < 8; count += 1)
      world.write({ type: 'transaction', guards: [], whenMet });
    world.settle();
    const stream = watch(world, [
      create('other'),
      create('k', 'l', { start_revision: 1 }),
      PROGRESS,
      PROGRESS,
    ]);
    expect(eventsOf(stream, 1)).toHaveLength(800);
    expect(promisesOf(stream, -1)).toEqual([9, 9]);
    expectHonest(stream);
  });

  test('on request is answered while writes continue', () => {
    const world = new ServiceWorld({ replicaLimits: { watchesPerTurn: 2 } });
    const keys = 'abcdef'.split('');
    const stream = watch(world, [...keys.map((key) => create(key)), create('a', 'z')]);
    for (let round = 0; round < 10; round += 1) {
      stream.request(PROGRESS);
      for (const key of keys) world.put(key);
    }
    expect(promisesOf(stream, -1).length).toBeGreaterThanOrEqual(9);
    expectHonest(stream);
  });

  test('is not told before the start of a watch', () => {
    const world = new ServiceWorld({ limits: { progressMs: 50 } });
    const stream = watch(world, [
      create('a', '', { start_revision: 4, progress_notify: true }),
      PROGRESS,
    ]);
    world.put('b');
    world.settle();
    expect(stream.responses).toHaveLength(1);
    world.put('b');
    world.settle();
    expect([promisesOf(stream, -1), promisesOf(stream, 0)[0]]).toEqual([[3], 3]);
  });
});

/** Another key changes for 4 s. */
function outlastHistory(world: ServiceWorld): void {
  for (let count = 0; count < 20; count += 1) {
    world.put('busy', 'x'.repeat(1_000));
    world.settle();
  }
}

/** Creates the watch again at another replica, where etcd's Go client 3.5 would. */
function resume(world: ServiceWorld, { responses }: Stream, request: Request): Stream {
  const last = responses.at(-1);
  const event = last?.events?.at(-1)?.kv?.mod_revision;
  const start = event === undefined ? (last?.header?.revision ?? 0) : event + 1;
  const again = request.create_request && { ...request.create_request, start_revision: start };
  return watch(world, [{ ...NOTHING, create_request: again }], { at: world.cluster.leader });
}

describe('a quiet watch', () => {
  const history = { historyMs: 2_000 };

  test.each([
    { what: 'a prefix', request: create('q', 'r'), limits: history },
    { what: 'a range', request: create('c', 'x'), limits: history },
    { what: 'an absent key', request: create('q'), limits: history },
    { what: 'few revisions', request: create('q', 'r'), limits: { historyRevisions: 10 } },
    { what: 'few bytes', request: create('q', 'r'), limits: { historyBytes: 10_000 } },
  ])('is told nothing, and resumes from before the history: $what', ({ limits, request }) => {
    const world = new ServiceWorld({ history: limits });
    const stream = watch(world, [request]);
    outlastHistory(world);
    expect(world.cluster.store(world.cluster.leader).oldestRevision).toBeGreaterThan(5);
    expect(stream.responses).toHaveLength(1);
    const resumed = resume(world, stream, request);
    const revision = world.put('q');
    world.settle();
    expect(eventsOf(resumed)).toEqual([`q@${revision}`]);
    expectHonest(stream);
  });

  test.each([false, true])('of a key that exists is told nothing, with prev_kv %s', (prev_kv) => {
    const world = new ServiceWorld({ history });
    const request = create('q', '', { prev_kv });
    const stream = watch(world, [request]);
    world.put('q');
    outlastHistory(world);
    expect(stream.responses).toHaveLength(2);
    stream.call.abandon();
    const revision = world.put('q');
    expect(eventsOf(resume(world, stream, request))).toEqual([`q@${revision}`]);
  });

  test('of a key begins before the history only if no event is missing', () => {
    const world = new ServiceWorld({ history });
    for (const key of ['q', 'q', 'gone']) world.put(key);
    world.delete('gone');
    outlastHistory(world);
    const stream = watch(world, [
      ...[2, 3, 4].map((start) => create('q', '', { start_revision: start })),
      create('q', '', { start_revision: 3, prev_kv: true }),
      create('gone', '', { start_revision: 5 }),
    ]);
    const ended = stream.responses.filter(({ canceled }) => canceled);
    expect(new Set(ended.map(({ watch_id }) => watch_id))).toEqual(new Set([0, 3, 4]));
    expect([eventsOf(stream, 1), eventsOf(stream, 2)]).toEqual([['q@3'], []]);
  });

  test('is told nothing of a compaction, and cannot resume from before it', () => {
    const world = new ServiceWorld();
    world.put('q');
    const stream = watch(world, [create('q')]);
    world.put('busy');
    const { revision } = world.write({ type: 'compact', revision: world.put('busy') });
    world.runMs(500);
    expect(stream.responses).toHaveLength(1);
    const { responses } = resume(world, stream, create('q'));
    expect(responses.at(-1)).toMatchObject({ canceled: true, compact_revision: revision });
  });

  test('of a key begins at a compaction, and not one revision earlier', () => {
    const world = new ServiceWorld();
    for (const key of ['q', 'busy', 'busy']) world.put(key);
    const { revision } = world.write({ type: 'compact', revision: world.put('busy') });
    const starts = [revision, revision - 1];
    const { responses } = watch(
      world,
      starts.map((start) => create('q', '', { start_revision: start })),
    );
    expect(responses.filter(({ canceled }) => canceled)).toMatchObject([{ watch_id: 1 }]);
  });

  test('outlasts a snapshot whose history begins later, unless it missed a delete', () => {
    const logMargins = { slots: 3, bytes: 1e9, ageMs: 1e9, chainBytes: 0, heldBytes: 0 };
    const replicaLimits = { trimMs: 10, flushMs: 10, logMargins };
    const world = new ServiceWorld({ history, replicaLimits });
    world.put('d/1');
    const stream = watch(world, [create('q', 'r'), create('d', 'e')]);
    world.isolate(world.follower);
    world.delete('d/1');
    outlastHistory(world);
    const revision = world.put('q');
    world.heal();
    world.until(() => stream.responses.length === 4);
    expect(world.cluster.host(world.follower).replica?.store.base).toBeGreaterThan(0);
    expect(eventsOf(stream)).toEqual([`q@${revision}`]);
    expect(stream.responses.filter(({ canceled }) => canceled)).toMatchObject([{ watch_id: 1 }]);
  });

  test('of a prefix begins before the history only if no event is missing', () => {
    const world = new ServiceWorld({ history });
    for (const key of ['p/1', 'p/1', 'd/1']) world.put(key);
    world.delete('d/1');
    outlastHistory(world);
    const revision = world.put('p/1');
    const stream = watch(world, [
      ...[2, 3, 4].map((start) => create('p/', 'p0', { start_revision: start })),
      ...[4, 5, 6].map((start) => create('d/', 'd0', { start_revision: start })),
      create('p/', 'p0', { start_revision: 2, filters: [0] }),
    ]);
    const ended = stream.responses.filter(({ canceled }) => canceled);
    expect(new Set(ended.map(({ watch_id }) => watch_id))).toEqual(new Set([0, 3, 4]));
    const last = `p/1@${revision}`;
    expect([eventsOf(stream, 1), eventsOf(stream, 2)]).toEqual([['p/1@3', last], [last]]);
  });

  test('is told nothing while nothing changes, and resumes after that', () => {
    const world = new ServiceWorld({ history });
    for (let count = 0; count < 3; count += 1) world.put('busy');
    const stream = watch(world, [create('q', 'r')]);
    world.runMs(2 * history.historyMs);
    expect(stream.responses).toHaveLength(1);
    stream.call.abandon();
    const revision = world.put('q');
    world.settle();
    expect(world.cluster.store(world.cluster.leader).oldestRevision).toBe(3);
    expect(eventsOf(resume(world, stream, create('q', 'r')))).toEqual([`q@${revision}`]);
  });
});
