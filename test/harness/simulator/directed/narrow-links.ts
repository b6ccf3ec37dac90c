/**
 * Directed worlds in which a follower lags behind links so narrow that one response takes longer
 * than any timeout. It must catch up in about the time that the link needs (L5), without being sent
 * anything twice, and must not say that it is ready before (L4).
 */
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import { DEFAULT_LOG_MARGINS } from '../../../../src/storage/log/trim-floor-keeper.ts';
import { check } from '../ghost/invariant.ts';
import { isReady } from '../replica/replica-status.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import { type DirectedWorld, type Director, without } from './director.ts';

const BYTES_PER_SECOND = 4_000;
/** Takes 12 s. */
const VALUE_BYTES = 48_000;
/** Room for statuses, the frames, and a restart. */
const OVERHEAD = 1.4;
/** By then a running follower has noticed that it lags. */
const NOTICE_MS = 2_500;
const LIMITS = { ...DEFAULT_REPLICA_LIMITS, trimMs: 50 };

/** It was down, and fetches the slots. */
export const NARROW_SLOTS: DirectedWorld = { plan: {}, run: (it) => lag(it, 'slots') };

/** It was down, and the logs are trimmed. */
export const NARROW_SNAPSHOT: DirectedWorld = {
  plan: { limits: { ...LIMITS, logMargins: { ...DEFAULT_LOG_MARGINS, slots: 0, chainBytes: 0 } } },
  run: (it) => lag(it, 'snapshot'),
};

/** It runs, and the heartbeats overtake the `accept`. */
export const NARROW_ACCEPTS: DirectedWorld = { plan: {}, run: (it) => lag(it, 'accepts') };

function lag(director: Director, way: 'slots' | 'snapshot' | 'accepts'): void {
  const { founders, world } = director;
  const leader = director.settle(founders);
  const follower = director.random.pick(without(founders, leader));
  const peers = without(founders, follower);
  const links = peers.map(({ id }) => world.network.link(id, follower.id).bandwidth);
  for (const link of links) link.bytesPerSecond = BYTES_PER_SECOND;
  if (way !== 'accepts') follower.crash();
  if (way === 'snapshot') director.trim(peers, appliedBy(leader));
  director.write(leader, VALUE_BYTES);
  const goal = appliedBy(leader);
  if (way !== 'accepts') follower.start();
  const fromMs = world.time.nowMs();
  const limitMs = (OVERHEAD * 1_000 * VALUE_BYTES) / BYTES_PER_SECOND;
  while (appliedBy(follower) < goal) {
    const tookMs = world.time.nowMs() - fromMs;
    const detail = `replica ${follower.id} after ${Math.round(tookMs)} ms`;
    check(tookMs < limitMs, 'L5: a replica catches up as fast as its link allows', detail);
    const mayBeReady = way === 'accepts' && tookMs < NOTICE_MS;
    check(mayBeReady || !isReady(follower), 'L4: a replica that lags is not ready', detail);
    director.wait(100);
  }
  const carried = links.reduce((sum, { carriedBytes }) => sum + carriedBytes, 0);
  const isOnce = carried > VALUE_BYTES && carried < OVERHEAD * VALUE_BYTES;
  check(isOnce, 'L5: what a replica has missed is sent once', `${carried} bytes`);
}

function appliedBy({ host }: SimulatedReplica): number {
  return host?.replica?.store.appliedUpTo ?? 0;
}
