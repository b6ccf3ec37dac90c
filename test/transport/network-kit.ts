/** Networks on loopback for these tests, with a record of what they sent and received. */
import { Buffer } from 'node:buffer';
import type { ReplicaId } from '../../src/paxos/ballot.ts';
import type { FindAddresses } from '../../src/transport/address-book.ts';
import { majorities, type Membership } from '../../src/paxos/membership.ts';
import { HttpNetwork, type LinkChange } from '../../src/transport/http-network.ts';
import type { TransportLimits } from '../../src/transport/limits.ts';
import type { PeerWarning } from '../../src/transport/peer-warnings.ts';
import type { PeerMessage } from '../../src/transport/messages/messages.ts';
import {
  type ChosenResponse,
  type ChosenRequest,
  type NetworkHandlers,
  NO_KNOWN_WRITES,
} from '../../src/transport/network.ts';
import type { PortTls } from '../../src/certificates/port-tls.ts';
import { SYSTEM_TIMERS, type Timers } from '../../src/transport/timers.ts';
import { until } from '../support/until.ts';

export const SECRET = Buffer.from('a secret that only these tests share');
export const CLUSTER = 'c'.repeat(32);

export function incarnationOf(id: ReplicaId, life = 1): string {
  return `${id}${life}`.padStart(32, '0');
}

export interface Heard {
  readonly from: ReplicaId;
  readonly message: PeerMessage;
}

export class Station {
  isLost = false;
  readonly id: ReplicaId;
  readonly heard: Heard[] = [];
  readonly links: string[] = [];
  readonly changes: LinkChange[] = [];
  readonly troubles: PeerWarning[] = [];
  onMessage: (heard: Heard) => void = (heard) => void this.heard.push(heard);
  serveSnapshot: NetworkHandlers['serveSnapshot'] = (_from, _request, done) => done(undefined);
  serveChosen: (
    request: ChosenRequest,
    done: (answer: ChosenResponse | undefined) => void,
  ) => void = (_request, done) => done(undefined);
  serveProbe: NetworkHandlers['serveProbe'] = () => undefined;
  serveMembershipRequest: NetworkHandlers['serveMembershipRequest'] = (_request, done) =>
    done({ type: 'notApplied', reason: 'notReady' });
  #network: HttpNetwork | undefined;

  constructor(id: ReplicaId) {
    this.id = id;
  }

  get network(): HttpNetwork {
    if (this.#network === undefined) throw new Error('not open');
    return this.#network;
  }

  async open(options: StationOptions = {}): Promise<void> {
    const network = new HttpNetwork({
      self: { replicaId: this.id, incarnation: incarnationOf(this.id, options.life) },
      secret: 'secret' in options ? options.secret : SECRET,
      previousSecret: options.previousSecret,
      tls: options.tls,
      listen: { host: options.host ?? '127.0.0.1', port: options.port ?? 0 },
      peers: options.peers ?? [],
      handlers: {
        onMessage: (from, message) => this.onMessage({ from, message }),
        knownWritesFor: () => NO_KNOWN_WRITES,
        isLost: () => this.isLost,
        onLink: (peer) => void this.links.push(`+${peer}`),
        onLinkClosed: (peer) => void this.links.push(`-${peer}`),
        serveChosen: (request, done) => this.serveChosen(request, done),
        serveSnapshot: (from, request, done) => this.serveSnapshot(from, request, done),
        serveProbe: () => this.serveProbe(),
        serveMembershipRequest: (request, done) => this.serveMembershipRequest(request, done),
      },
      onPeerWarning: (news) => void this.troubles.push(news),
      onLinkChange: (change) => void this.changes.push(change),
      timers: options.timers ?? SYSTEM_TIMERS,
      random: Math.random,
      ...(options.limits === undefined ? {} : { limits: options.limits }),
      ...(options.findAddresses === undefined ? {} : { findAddresses: options.findAddresses }),
    });
    await network.open();
    this.#network = network;
  }

  get url(): string {
    return `http://127.0.0.1:${this.network.port}`;
  }

  get messages(): readonly PeerMessage[] {
    return this.heard.map(({ message }) => message);
  }
}

export interface StationOptions {
  readonly life?: number;
  readonly secret?: Buffer | undefined;
  readonly previousSecret?: Buffer;
  readonly tls?: PortTls;
  readonly host?: string;
  readonly port?: number;
  readonly peers?: readonly { id: ReplicaId; peerUrl: string }[];
  readonly timers?: Timers;
  readonly limits?: Partial<TransportLimits>;
  readonly findAddresses?: FindAddresses;
}

export function membershipOf(
  urls: ReadonlyMap<ReplicaId, string>,
  clusterId = CLUSTER,
): Membership {
  const members = [...urls].map(([id, peerUrl]) => ({
    id,
    incarnation: incarnationOf(id),
    role: 'voter' as const,
    peerUrl,
    clientUrl: `http://127.0.0.1:${70 + id}`,
  }));
  return { clusterId, epoch: 1, members, quorums: majorities(members.length) };
}

/** Stations 1 to `count` of one cluster, not linked yet. */
export async function openCluster(count: number, options: StationOptions = {}): Promise<Cluster> {
  const stations: Station[] = [];
  for (let id = 1; id <= count; id += 1) {
    const station = new Station(id);
    await station.open(options);
    stations.push(station);
  }
  const membership = membershipOf(new Map(stations.map((s) => [s.id, s.url])));
  for (const { network } of stations) network.setMembership(membership);
  return new Cluster(stations, membership);
}

export class Cluster {
  readonly stations: readonly Station[];
  readonly membership: Membership;

  constructor(stations: readonly Station[], membership: Membership) {
    this.stations = stations;
    this.membership = membership;
  }

  station(id: ReplicaId): Station {
    const station = this.stations[id - 1];
    if (station === undefined) throw new Error(`no station ${id}`);
    return station;
  }

  async linked(): Promise<this> {
    for (const from of this.stations) {
      for (const to of this.stations) {
        if (from !== to) await until(() => from.network.isLinked(to.id));
      }
    }
    return this;
  }

  async close(): Promise<void> {
    await Promise.all(this.stations.map(({ network }) => network.close()));
  }
}

export function heartbeat(chosenUpTo: number): PeerMessage {
  return { type: 'heartbeat', epoch: 1, ballot: { round: 1, leader: 1 }, beat: 1, chosenUpTo };
}

export function accept(slot: number, bytes: Uint8Array): PeerMessage {
  const command = { type: 'batch', timeMs: slot, bytes } as const;
  const ballot = { round: 1, leader: 1 };
  return { type: 'accept', epoch: 1, ballot, slot, command, chosenUpTo: slot - 1 };
}
