/**
 * A directed world in which a bit flips in the state of a running follower, and a client then reads
 * a page of every revision there. Whatever reads the record first must find the damage.
 */
import { type DirectedWorld, without } from './director.ts';

const WRITES = 8;

export const DAMAGED_PAGES: DirectedWorld = {
  plan: {},
  run(director) {
    const { clients, plan, replicas } = director.world;
    const leader = director.settle(replicas);
    const follower = director.random.pick(without(replicas, leader));
    for (let write = 0; write < WRITES; write += 1) director.write(leader);
    director.wait(3 * plan.limits.flushMs);
    follower.flipBit('state');
    clients.readEveryRevision(follower);
    director.wait(plan.limits.flushMs);
  },
};
