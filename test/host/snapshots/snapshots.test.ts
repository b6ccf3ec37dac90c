/** Snapshots between replicas in a simulated cluster: sending, fetching, and installing them. */
import { describe, expect, test, vi } from 'vitest';
import type { SnapshotResponse, SnapshotRequest } from '../../../src/transport/network.ts';
import type { StreamedEvent } from '../../../src/host/replica-events.ts';
import { DEFAULT_REPLICA_LIMITS, type SnapshotLimits } from '../../../src/replica/limits.ts';
import { CalmWorld, put } from '../../replica/calm-world.ts';

const MARGINS = { slots: 3, bytes: 1e9, ageMs: 1e9, chainBytes: 0, heldBytes: 0 };

function worldOf(snapshots: Partial<SnapshotLimits> = {}, logMargins = MARGINS): CalmWorld {
  return new CalmWorld(3, {
    trimMs: 10,
    flushMs: 1,
    logMargins,
    snapshots: { ...DEFAULT_REPLICA_LIMITS.snapshots, chunkBytes: 100, ...snapshots },
  }).start();
}

/** Writes keys one after the other, each in a slot of its own. */
function writeSome(world: CalmWorld, count: number, from = 0): void {
  for (let at = from; at < from + count; at += 1) {
    const [outcome] = world.answered(world.write(world.leader, put(`k${at}`, `value ${at}`)));
    expect(outcome?.type).toBe('applied');
  }
}

/** Crashes a follower, and waits until the others have trimmed the slots that it lacks. */
function leftBehind(world: CalmWorld, writes = 20): number {
  const away = world.followers[0] ?? 0;
  const { appliedUpTo } = world.host(away).status();
  world.replica(away).crash('kill');
  writeSome(world, writes);
  const isGone = (): boolean => world.host(world.leader).status().floor > appliedUpTo + 1;
  world.until(isGone, 'a trimmed log');
  return away;
}

function leads(world: CalmWorld, not: number): boolean {
  return world.replicas.some(({ host, id }) => id !== not && host?.status().role === 'leader');
}

function isLevel(world: CalmWorld): boolean {
  return new Set(world.replicas.map(({ host }) => host?.status().appliedUpTo)).size === 1;
}

/** The events of a replica from now on. */
function eventsAt(world: CalmWorld, id: number): readonly StreamedEvent[] {
  const told: StreamedEvent[] = [];
  const reader = world.host(id).events();
  const pull = (): void =>
    reader.pull((events = []) => {
      told.push(...events.map(({ event }) => event));
      pull();
    });
  pull();
  return told;
}

describe('a replica that lacks trimmed slots', () => {
  test('fetches a snapshot, restarts on it, and follows', () => {
    const world = worldOf();
    const away = leftBehind(world);
    world.replica(away).start();
    world.until(() => world.replica(away).host?.replica?.store.base !== 0, 'a snapshot', 20_000);
    world.until(() => isLevel(world), 'a common state', 20_000);
    const store = world.store(away);
    expect(new TextDecoder().decode(store.item('k7')?.value)).toBe('value 7');
    writeSome(world, 5, 100);
    world.until(() => isLevel(world), 'a common state');
    expect(world.host(away).status()).toMatchObject({ ready: true, transfers: [] });
  });

  test('is not listed by the sender once the last chunk is sent', () => {
    const world = worldOf();
    const away = leftBehind(world);
    world.replica(away).start();
    const sent = () =>
      world.replicas
        .flatMap(({ host }) => host?.status().transfers ?? [])
        .filter(({ direction }) => direction === 'to');
    world.until(() => sent().length > 0, 'a transfer');
    world.until(() => isLevel(world), 'a common state', 20_000);
    expect(sent()).toEqual([]);
  });

  test('appears in the event streams of both replicas, which continue after the restart', () => {
    const world = worldOf();
    const away = leftBehind(world);
    const others = world.replicas.filter(({ id }) => id !== away);
    const sent = others.map(({ id }) => eventsAt(world, id));
    world.replica(away).start();
    const pulled = eventsAt(world, away);
    world.until(() => isLevel(world), 'a common state', 20_000);
    const facts = pulled.flatMap((one) => (one.type === 'snapshot' ? [one.fact] : []));
    expect([facts[0], facts.at(-1)]).toEqual(['begun', 'installed']);
    const { slot = 0 } = pulled.findLast((one) => one.type === 'snapshot') ?? {};
    expect(sent.flat()).toContainEqual({ type: 'snapshotSent', fact: 'begun', to: away, slot });
    expect(sent.flat()).toContainEqual({ type: 'snapshotSent', fact: 'whole', to: away, slot });
    const before = pulled.length;
    writeSome(world, 5, 100);
    const later = pulled.slice(before);
    expect(later).toContainEqual(expect.objectContaining({ type: 'message', message: 'accept' }));
  });

  test('ends its pending requests when it restarts on the snapshot', () => {
    const world = worldOf();
    const away = leftBehind(world);
    world.replica(away).start();
    const isPulling = (): boolean => {
      return (world.replica(away).host?.status().transfers ?? []).some(
        ({ records }) => records > 0,
      );
    };
    world.until(isPulling, 'a transfer');
    const write = world.write(away, put('through it'), 100_000);
    const read = world.read(away, {
      consistency: 'local',
      minRevision: 1_000,
      deadlineMs: 100_000,
    });
    world.until(
      () => (world.replica(away).host?.replica?.store.base ?? 0) > 0,
      'a snapshot',
      20_000,
    );
    expect(world.answered(read)[0]).toEqual({ type: 'refused', reason: 'notReady' });
    expect(['applied', 'notApplied', 'unknown']).toContain(world.answered(write)[0]?.type);
  });

  test('offers clients no state while it restarts', () => {
    const world = worldOf();
    const away = leftBehind(world);
    world.replica(away).start();
    const stores: unknown[] = [];
    world.until(
      () => {
        const host = world.replica(away).host;
        if (host === undefined || host.replica !== undefined) return false;
        stores.push(host.store);
        return (host.status().reasons[0] ?? '').includes('restarting');
      },
      'an install',
      20_000,
    );
    expect(new Set(stores)).toEqual(new Set([undefined]));
  });

  test('continues a transfer after a crash', () => {
    const world = worldOf();
    const away = leftBehind(world);
    const replica = world.replica(away);
    replica.start();
    const chunks = (): number => replica.host?.status().transfers[0]?.records ?? 0;
    world.until(() => chunks() > 5, 'a transfer');
    replica.crash('power');
    replica.start();
    world.until(() => chunks() > 0, 'a transfer again');
    expect(chunks()).toBeGreaterThan(5);
    world.until(() => isLevel(world), 'a common state', 20_000);
  });

  test('asks another peer if the sender has become silent', () => {
    const world = worldOf({ bytesPerSecond: 1_000 });
    const away = leftBehind(world);
    const replica = world.replica(away);
    replica.start();
    const pulled = () => replica.host?.status().transfers.find(({ records }) => records > 5);
    world.until(() => pulled() !== undefined, 'a transfer');
    const sender = pulled()?.peer ?? 0;
    const others = world.replicas.map(({ id }) => id).filter((id) => id !== sender);
    // No connection is closed, as when a machine loses its power.
    world.network.cut(others.flatMap((id) => [[id, sender] as const, [sender, id] as const]));
    const startedAtMs = world.time.nowMs();
    const levels = (): (number | undefined)[] =>
      others.map((id) => world.replica(id).host?.status().appliedUpTo);
    const isSo = (): boolean => {
      const isLed = others.some((id) => world.replica(id).host?.status().role === 'leader');
      return isLed && replica.host?.status().ready === true && new Set(levels()).size === 1;
    };
    world.until(isSo, 'a common state', 20_000);
    expect(world.time.nowMs() - startedAtMs).toBeLessThan(8_000);
  });

  test('asks another peer if the disk of the sender hangs', () => {
    const world = worldOf({ bytesPerSecond: 1_000 });
    const away = leftBehind(world);
    const replica = world.replica(away);
    replica.start();
    const pulled = () => replica.host?.status().transfers.find(({ records }) => records > 5);
    world.until(() => pulled() !== undefined, 'a transfer');
    const startedAtMs = world.time.nowMs();
    world.replica(pulled()?.peer ?? 0).hangDisk(Number.POSITIVE_INFINITY);
    world.until(() => replica.host?.status().ready === true, 'a state', 20_000);
    expect(world.time.nowMs() - startedAtMs).toBeLessThan(10_000);
  });

  test('is not asked to take over from a full leader before it has the snapshot', () => {
    const world = worldOf();
    const away = leftBehind(world);
    const { followers, leader } = world;
    const other = followers.find((id) => id !== away) ?? 0;
    const chunks = [leader, other].map((id) =>
      vi.spyOn(world.network.link(id, away), 'chunkOf').mockReturnValue(undefined),
    );
    world.network.link(leader, other).losesType = (type) => type === 'takeOver';
    world.replica(away).start();
    world.runMs(1_000);
    world.replica(leader).diskSpace.fill(Number.POSITIVE_INFINITY);
    for (let count = 0; count < 20; count += 1) {
      writeSome(world, 1, 100 + count);
      world.runMs(100);
    }
    const asked = world.sent.filter(({ message }) => message.type === 'takeOver');
    expect(new Set(asked.map(({ to }) => to))).toEqual(new Set([other]));
    for (const chunk of chunks) chunk.mockRestore();
    world.until(() => world.host(away).status().role === 'leader', 'hand-over', 20_000);
  });

  test('is not the successor of a leader that stops, even if it alone has voted last', () => {
    const world = worldOf();
    const away = leftBehind(world);
    const { followers, leader } = world;
    const other = followers.find((id) => id !== away) ?? 0;
    for (const id of [leader, other]) {
      vi.spyOn(world.network.link(id, away), 'chunkOf').mockReturnValue(undefined);
    }
    world.replica(away).start();
    world.runMs(1_000);
    world.network.link(other, leader).losesType = (type) => type === 'accepted';
    writeSome(world, 1, 100);
    world.host(leader).handOver(() => undefined);
    world.until(() => leads(world, leader), 'hand-over');
    const asked = world.sent.filter(({ message }) => message.type === 'takeOver');
    expect(new Set(asked.map(({ to }) => to))).toEqual(new Set([other]));
  });

  test('deletes an incomplete snapshot if the disk is full', () => {
    const world = worldOf();
    const replica = world.replica(leftBehind(world));
    replica.start();
    const chunks = (): number => replica.host?.status().transfers[0]?.records ?? 0;
    world.until(() => chunks() > 5, 'a transfer');
    replica.failDisk(1, 'ENOSPC');
    world.until(() => !replica.isUp, 'an end');
    world.until(() => chunks() > 0, 'a transfer again', 20_000);
    expect(chunks()).toBeLessThan(5);
    world.until(() => isLevel(world), 'a common state', 20_000);
  });
});

/** The length of a key comes first. */
function lastKeyOf(records: Uint8Array): Uint8Array {
  let key = new Uint8Array(0);
  const view = new DataView(records.buffer, records.byteOffset, records.byteLength);
  for (let at = 0; at < records.length;) {
    const end = at + 4 + view.getUint32(at);
    key = records.slice(at + 4, end);
    at = end + 4 + view.getUint32(end);
  }
  return key;
}

test('a closing replica fetches no snapshot, and leaves no timer', () => {
  const world = worldOf({ bytesPerSecond: 100 });
  const away = leftBehind(world);
  const replica = world.replica(away);
  replica.start();
  world.until(() => replica.host?.replica !== undefined, 'a replica at work');
  // This read keeps the replica waiting until its time to close is over.
  world.read(away, { consistency: 'local', minRevision: 1_000, deadlineMs: 100_000 });
  let isClosed = false;
  replica.close(2_000, () => {
    isClosed = true;
  });
  world.until(() => isClosed, 'a graceful end');
  expect(isClosed).toBe(true);
});

describe('a sender', () => {
  const request: SnapshotRequest = {
    epoch: 1,
    above: 0,
    id: '',
    index: 0,
    after: new Uint8Array(0),
    maxBytes: 100,
  };

  function ask(world: CalmWorld, from: number, change: Partial<SnapshotRequest> = {}) {
    const answers: (SnapshotResponse | undefined)[] = [];
    const { leader } = world;
    world.host(leader).peers.serveSnapshot(from, { ...request, ...change }, (answer) => {
      answers.push(answer);
    });
    world.until(() => answers.length > 0, 'a response');
    return answers[0];
  }

  function chunk(world: CalmWorld, from: number, change: Partial<SnapshotRequest> = {}) {
    const answer = ask(world, from, change);
    if (answer?.type !== 'snapshotChunk') throw new Error(`no chunk: ${answer?.type}`);
    return answer;
  }

  test('sends earlier chunks again on request, but none from an unknown position', () => {
    const world = worldOf();
    writeSome(world, 20);
    const first = chunk(world, 2);
    const { id } = first;
    const second = { id, index: 1, after: lastKeyOf(first.records) };
    const chunkTwo = chunk(world, 2, second);
    expect(chunk(world, 2, second)).toEqual(chunkTwo);
    chunk(world, 2, { id, index: 2, after: lastKeyOf(chunkTwo.records) });
    expect(chunk(world, 2, { id })).toEqual(first);
    expect(chunk(world, 2, second)).toEqual(chunkTwo);
    expect(ask(world, 2, { ...second, after: new Uint8Array([1]) })).toEqual({
      type: 'snapshotGone',
    });
  });

  test('keeps a limited number of snapshots open, and closes those that are not requested any more', () => {
    const world = worldOf({ sent: 1, idleMs: 500 });
    writeSome(world, 20);
    const first = chunk(world, 2);
    expect(ask(world, 3)).toBeUndefined();
    expect(chunk(world, 2).id).not.toBe(first.id);
    world.runMs(1_000);
    expect(world.host(world.leader).status().transfers).toEqual([]);
    expect(chunk(world, 3).index).toBe(0);
  });

  test('says if its state is too old, and serves no peer of a later epoch', () => {
    const world = worldOf();
    writeSome(world, 5);
    const above = world.host(world.leader).status().appliedUpTo + 5;
    expect(ask(world, 2, { above })).toMatchObject({ type: 'snapshotBehind' });
    expect(ask(world, 2, { epoch: 2 })).toBeUndefined();
  });

  test('loses leadership if its disk hangs during such a read, even if it has nothing to write', () => {
    const world = worldOf();
    writeSome(world, 5);
    const { leader } = world;
    world.runMs(1_000);
    const read = vi.spyOn(world.replica(leader).disk.state.files, 'read');
    world.host(leader).peers.serveSnapshot(world.followers[0] ?? 0, request, () => undefined);
    // Unlike a real disk, a simulated one that hangs would also hold up the turn before the read.
    world.until(() => read.mock.calls.length > 0, 'a read of a segment');
    world.replica(leader).hangDisk(Number.POSITIVE_INFINITY);
    const hasLost = (): boolean => world.host(leader).status().role !== 'leader';
    world.until(hasLost, 'end of its term', 2 * DEFAULT_REPLICA_LIMITS.diskTimeoutMs);
    world.until(() => leads(world, leader), 'another leader', 10_000);
    expect(world.host(leader).status().role).toBe('follower');
  });

  test('respects the limit of its read rate', () => {
    const world = worldOf({ bytesPerSecond: 1_000 });
    writeSome(world, 20);
    const { id, records } = chunk(world, 2);
    const beganAtMs = world.time.nowMs();
    chunk(world, 2, { id, index: 1, after: lastKeyOf(records) });
    expect(world.time.nowMs() - beganAtMs).toBeGreaterThanOrEqual(records.length - 1);
  });
});

test('a replica that has lost a fetched state does not continue on the older slots in its log', () => {
  // The log is not trimmed for a long time after an install, so it has no floor that would show the
  // gap.
  const world = worldOf({}, { ...MARGINS, chainBytes: 3_000 });
  const away = leftBehind(world, 60);
  const replica = world.replica(away);
  replica.start();
  world.until(() => (replica.host?.replica?.store.base ?? 0) > 0, 'an installed state');
  const base = replica.host?.replica?.store.base ?? 0;
  world.until(() => world.host(away).status().ready, 'readiness');
  expect(replica.host?.replica?.log.floor).toBe(0);
  writeSome(world, 1, 80);
  replica.loseState();
  replica.start();
  const { host } = replica;
  const isSaid = (): boolean =>
    host?.status().reasons.some((reason) => reason.includes(`installed at slot ${base}`)) === true;
  world.until(isSaid, 'a reason');
  world.until(() => host?.status().ready === true, 'readiness');
  expect(host?.replica?.store.base).toBeGreaterThanOrEqual(base);
});
