/**
 * A directed world in which a file of a running follower's state is damaged, and a client then reads
 * a page of every revision there. Whatever reads the record first must find the damage.
 */
import { PLAIN_STATE } from '../plan/state-worlds.ts';
import { type DirectedWorld, without } from './director.ts';

const WRITES = 8;

export const DAMAGED_PAGES: DirectedWorld = {
  plan: { engine: { ...PLAIN_STATE.engine, cacheBytes: 1 } },
  run(director) {
    const { clients, plan, replicas } = director.world;
    const leader = director.settle(replicas);
    const follower = director.random.pick(without(replicas, leader));
    for (let write = 0; write < WRITES; write += 1) director.write(leader);
    director.wait(3 * plan.limits.flushMs);
    follower.damageFile(leader, director.random);
    clients.readEveryRevision(follower);
    director.wait(plan.limits.flushMs);
  },
};
