/** Directed worlds in which a leader is stopped in the middle of its work. */
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import { NO_KNOWN_WRITES } from '../../../../src/transport/network.ts';
import { check } from '../ghost/invariant.ts';
import { isLeading } from '../replica/replica-status.ts';
import { type DirectedWorld, without } from './director.ts';

/** Enough for two rounds of heartbeats, and less than an election timeout. */
const MOMENT_MS = 120;

/** Two leaders have each proposed a command for one slot. The next leader is told of both. */
export const RIVAL_PROPOSALS: DirectedWorld = {
  plan: {},
  run(director) {
    const { clients, network, partitions, replicas } = director.world;
    const first = director.settle(replicas);
    director.mute('accept');
    director.isolate(first);
    clients.write(first, () => undefined);
    const second = director.elect(without(replicas, first));
    director.wait(MOMENT_MS);
    for (const replica of replicas) replica.crash('kill');
    director.mute(undefined);
    partitions.mend();
    // The seed decides which of them leads, and so which proposal is reported first.
    const links = [network.link(first.id, second.id), network.link(second.id, first.id)];
    director.random.pick(links).mutedType = 'checkCampaign';
    first.start();
    second.start();
    director.settle([first, second]);
    director.mute(undefined);
  },
};

/** The leader has promised its successor's ballot in advance, but the successor is never called. */
export const LOST_TAKE_OVER: DirectedWorld = {
  plan: {},
  run(director) {
    const { clients, replicas } = director.world;
    const leader = director.settle(replicas);
    director.wait(MOMENT_MS);
    director.mute('takeOver');
    const successor = director.random.pick(without(replicas, leader));
    leader.host?.transferLeadership(successor.id, () => undefined);
    director.write(leader);
    clients.write(leader, () => undefined);
    director.wait(5 * MOMENT_MS);
    director.mute(undefined);
  },
};

const LEASES = { ...DEFAULT_REPLICA_LIMITS.core, leaseGrantMs: 300 };

/** Only the dead leader knew that a write is chosen. Its successor gets a read before any vote. */
export const UNANNOUNCED_WRITE: DirectedWorld = {
  plan: { limits: { ...DEFAULT_REPLICA_LIMITS, core: LEASES } },
  run(director) {
    const { clients, replicas } = director.world;
    const former = director.settle(replicas);
    director.mute('heartbeat');
    director.write(former);
    former.crash('kill');
    director.mute('accepted');
    const leader = director.elect(replicas);
    director.wait(MOMENT_MS);
    clients.read(leader, 'lease');
    director.wait(MOMENT_MS);
    director.mute(undefined);
  },
};

/**
 * A follower, and then the leader, sleeps through a write. Each wakes up cut off, handles the
 * messages that arrived before, and gets reads.
 */
export const SLEEPERS: DirectedWorld = {
  plan: {},
  run(director) {
    const { clients, partitions, plan, replicas } = director.world;
    const leader = director.settle(replicas);
    for (const sleeper of [director.random.pick(without(replicas, leader)), leader]) {
      director.wait(MOMENT_MS);
      sleeper.pause(Number.POSITIVE_INFINITY);
      director.wait(MOMENT_MS);
      director.isolate(sleeper);
      director.write(director.settle(without(replicas, sleeper)));
      director.wait(MOMENT_MS);
      sleeper.wake();
      director.wait(plan.limits.tickMs);
      clients.read(sleeper, 'local');
      partitions.mend();
      clients.read(sleeper, 'linearizable');
      director.settle(replicas);
    }
  },
};

const SMALL_PARTS = { ...DEFAULT_REPLICA_LIMITS.core, promisePartBytes: 1 };

/**
 * The second of three parts of a promise is lost. Before the acceptor repeats it, a late heartbeat
 * of the dead leader announces the first slot. So the second part now reports the third slot.
 */
export const SHRINKING_PROMISE: DirectedWorld = {
  plan: { limits: { ...DEFAULT_REPLICA_LIMITS, slotBytes: 1, core: SMALL_PARTS } },
  run(director) {
    const { clients, network, partitions, plan, replicas } = director.world;
    const former = director.settle(replicas);
    const candidate = director.random.pick(without(replicas, former));
    const acceptor = director.random.pick(without(replicas, former, candidate));
    const { host } = candidate;
    if (host === undefined) throw new Error(`replica ${candidate.id} is not running`);
    const { ballot, chosenUpTo, epoch } = host.status();
    const late = { type: 'heartbeat', epoch, ballot, beat: 1, chosenUpTo: chosenUpTo + 1 } as const;
    director.isolate(candidate);
    director.mute('accepted');
    for (let slot = 0; slot < 3; slot += 1) clients.write(former, () => undefined);
    director.wait(2 * plan.limits.tickMs);
    former.crash('kill');
    director.mute(undefined);
    const onMessage = host.peers.onMessage.bind(host.peers);
    host.peers.onMessage = (from, message, known) => {
      if (message.type !== 'promise' || message.part !== 1) return onMessage(from, message, known);
      host.peers.onMessage = onMessage;
      acceptor.host?.peers.onMessage(former.id, late, NO_KNOWN_WRITES);
    };
    network.link(acceptor.id, candidate.id).mutedType = 'checkCampaign';
    partitions.mend();
    director.settle([candidate, acceptor]);
    director.mute(undefined);
  },
};

/** The leader's first proposal is lost and its second arrives. Its successor inherits the gap. */
export const INHERITED_GAP: DirectedWorld = {
  plan: { limits: { ...DEFAULT_REPLICA_LIMITS, slotBytes: 1 } },
  run(director) {
    const { clients, plan, replicas } = director.world;
    const former = director.settle(replicas);
    director.wait(MOMENT_MS);
    for (const lost of ['accept', 'accepted'] as const) {
      director.mute(lost);
      clients.write(former, () => undefined);
      director.wait(plan.limits.tickMs);
    }
    former.crash('kill');
    director.mute(undefined);
    director.elect(replicas);
  },
};

/** A batch and a NOOP that only a former leader has accepted are chosen after a higher NOOP. */
export const VOID_SLOTS: DirectedWorld = {
  plan: { limits: { ...DEFAULT_REPLICA_LIMITS, slotBytes: 1 } },
  run(director) {
    const { clients, network, replicas } = director.world;
    const former = director.settle(replicas);
    const others = without(replicas, former);
    director.mute('accept');
    for (let slot = 0; slot < 2; slot += 1) clients.write(former, () => undefined);
    director.wait(MOMENT_MS);
    for (const from of others) {
      for (const to of without(replicas, from))
        network.link(from.id, to.id).mutedType = 'checkCampaign';
    }
    for (const replica of replicas) replica.crash('kill');
    for (const replica of replicas) replica.start();
    director.elect([former]);
    director.wait(MOMENT_MS);
    former.crash('kill');
    director.mute(undefined);
    const second = director.settle(others);
    second.crash('kill');
    former.start();
    director.settle(without(replicas, second));
  },
};

/** The leader's disk hangs. It still sends heartbeats, so it has to step down by itself. */
export const HUNG_LEADER: DirectedWorld = {
  plan: {},
  run(director) {
    const { clients, plan, replicas } = director.world;
    const leader = director.settle(replicas);
    leader.hangDisk(Number.POSITIVE_INFINITY);
    clients.write(leader, () => undefined);
    director.wait(10 * plan.limits.diskTimeoutMs);
    const isReplaced = without(replicas, leader).some(isLeading);
    check(isReplaced, 'L1: a leader whose disk hangs is replaced', `replica ${leader.id}`);
  },
};
