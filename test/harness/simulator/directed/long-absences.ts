/**
 * Directed worlds in which a replica is down for so long that it knows none of its peers when it
 * comes back (host/missed-epochs.ts). Like every member, it must catch up once the world heals.
 */
import { DEFAULT_REPLICA_LIMITS } from '../../../../src/replica/limits.ts';
import { DEFAULT_LOG_MARGINS } from '../../../../src/storage/log/trim-floor-keeper.ts';
import { addressOf, type SimulatedReplica } from '../replica/simulated-replica.ts';
import { type DirectedWorld, type Director, without } from './director.ts';

/** An operator replaces both of its peers by new replicas, and switches the old ones off. */
export const PEERS_REPLACED: DirectedWorld = {
  plan: { strangers: 2 },
  run(director) {
    const { founders, random, world } = director;
    const absent = random.pick(founders);
    const old = without(founders, absent);
    const added = without(world.replicas, ...founders);
    absent.crash();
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
  },
};

const NO_MARGINS = { ...DEFAULT_LOG_MARGINS, slots: 0, chainBytes: 0 };

/**
 * It loses its state, and its peers rejoin in new incarnations, which ignore what it sends to the
 * old ones. Five replicas, so that a quorum is left while one of them rejoins.
 */
export const PEERS_REJOINED: DirectedWorld = {
  plan: { replicas: 5, limits: { ...DEFAULT_REPLICA_LIMITS, logMargins: NO_MARGINS, trimMs: 50 } },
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
  const copy = replica.copyDisk();
  if (copy === undefined) throw new Error(`replica ${replica.id} is not running`);
  director.write(leader);
  director.until(
    'it has voted',
    () => (replica.host?.replica?.log.durableSequence ?? 0) > copy.sequence,
  );
  replica.rollBackDisk(copy, false);
  replica.start();
  director.until('it has rejoined', () => replica.directory.incarnation !== incarnation);
}
