/**
 * A machine that still runs an old release. It answers probes with its version, and nothing else:
 * to a replica of the new version, its other messages would count as lost.
 */
import { levelOf } from '../../../../src/paxos/cluster-level.ts';
import type { Membership } from '../../../../src/paxos/membership.ts';
import { type NetworkHandlers, NO_KNOWN_WRITES } from '../../../../src/transport/network.ts';
import { PeerDirectory } from '../../../../src/transport/peer-directory.ts';
import type { Endpoint } from '../network/simulated-network.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';

export function oldProcessOf({ directory, id }: SimulatedReplica, latest: Membership): Endpoint {
  const { incarnation } = directory;
  const { clusterId } = latest;
  const version = `0.${levelOf(latest)}.0`;
  const handlers: NetworkHandlers = {
    onMessage: () => undefined,
    knownWritesFor: () => NO_KNOWN_WRITES,
    isLost: () => false,
    onLink: () => undefined,
    onLinkClosed: () => undefined,
    serveChosen: (_request, done) => done(undefined),
    serveSnapshot: (_from, _request, done) => done(undefined),
    serveProbe: () => ({ incarnation, version, clusterId, disk: 'ok', wallMs: 0 }),
    serveMembershipRequest: (_request, done) => done({ type: 'notApplied', reason: 'notReady' }),
  };
  const peers = new PeerDirectory(
    { replicaId: id, incarnation },
    () => NO_KNOWN_WRITES,
    () => false,
  );
  peers.setPeers(latest.members);
  peers.setMembership(latest);
  const process = { stoppedForMs: 0, take: (step: () => void): void => step() };
  return { incarnation, directory: peers, handlers, released: undefined, process };
}
