/**
 * Directed worlds in which a replica is down for so long that it knows none of its peers when it
 * comes back (repair/missed-epochs.ts). Like every member, it must catch up once the world heals.
 */
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import { DEFAULT_LOG_MARGINS } from '../../../../src/storage/log/trim-floor-keeper.ts';
import { addressOf, type SimulatedReplica } from '../replica/simulated-replica.ts';
import { type DirectedWorld, type Director, without } from './director.ts';

const NO_MARGINS = { ...DEFAULT_LOG_MARGINS, slots: 0, chainBytes: 0 };
/** With a trimmed log, a replica that loses its state needs that of a peer. */
const TRIMMING = { ...DEFAULT_REPLICA_LIMITS, logMargins: NO_MARGINS, trimMs: 50 };

/** An operator replaces both of its peers by new replicas, and switches the old ones off. */
export const PEERS_REPLACED: DirectedWorld = {
  plan: { strangers: 2 },
  run(director) {
    const absent = director.random.pick(director.founders);
    absent.crash();
    replacePeers(director, absent);
  },
};

/** The same, but it has lost its state, so it has no running core to find itself without a leader. */
export const STATE_LOST_PEERS_REPLACED: DirectedWorld = {
  plan: { strangers: 2, limits: TRIMMING },
  run(director) {
    const absent = director.random.pick(director.founders);
    director.trim([absent], 0);
    absent.loseState();
    replacePeers(director, absent);
  },
};

function replacePeers(director: Director, absent: SimulatedReplica): void {
  const { founders, world } = director;
  const old = without(founders, absent);
  const added = without(world.replicas, ...founders);
  let present = old;
  for (const replica of added) {
    const { id } = replica;
    const order = { type: 'add', id, address: addressOf(id), role: 'joining' } as const;
    director.order(director.settle(present), order);
    present = [...present, replica];
  }
  for (const replica of old) {
    director.order(director.settle(present), { type: 'remove', id: replica.id });
    present = without(present, replica);
    director.settle(present);
    replica.retire();
  }
}

/**
 * It loses its state, and its peers rejoin in new incarnations, which ignore what it sends to the
 * old ones. Five replicas, so that a quorum is left while one of them rejoins.
 */
export const PEERS_REJOINED: DirectedWorld = {
  plan: { replicas: 5, limits: TRIMMING },
  run(director) {
    const { replicas } = director.world;
    const absent = director.random.pick(replicas);
    const peers = without(replicas, absent);
    director.trim([absent], 0);
    absent.loseState();
    for (const peer of peers) rejoin(director, peer, director.settle(peers));
    director.settle(peers);
  },
};

/** Takes the last write off its disk, so that it must come back in a new incarnation. */
function rejoin(director: Director, replica: SimulatedReplica, leader: SimulatedReplica): void {
  const { incarnation } = replica.directory;
  director.loseVote(replica, leader);
  replica.start();
  director.until('it has rejoined', () => replica.directory.incarnation !== incarnation);
}
