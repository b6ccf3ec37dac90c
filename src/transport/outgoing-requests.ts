/** The requests that this replica makes of its peers, with a client and limits for each kind. */
import type { ReplicaId } from '../paxos/ballot.ts';
import { MAX_MEMBERS } from '../paxos/membership.ts';
import { CHOSEN } from './messages/chosen-messages.ts';
import type { PeerDirectory } from './peer-directory.ts';
import type {
  Addressed,
  ChosenResponse,
  ChosenRequest,
  Fetched,
  OnProgress,
  SnapshotResponse,
  SnapshotRequest,
} from './network.ts';
import { MEMBERSHIP } from './messages/membership-messages.ts';
import type { MembershipOutcome, MembershipRequest, Probed } from './membership-request.ts';
import { ETCD_URL, type EtcdUrl, OWN_REPORT, PROBE } from './messages/probe-messages.ts';
import type { Report } from './messages/report-schema.ts';
import type { Challenges } from './replay-guard.ts';
import { RequestClient, type RequestClientOptions } from './request-client.ts';
import { isPeerUrl } from '../config/member-url.ts';
import { SNAPSHOT } from './messages/snapshot-messages.ts';

export class OutgoingRequests {
  readonly #directory: PeerDirectory;
  readonly #challenges: Challenges;
  readonly #chosenClient: RequestClient<ChosenRequest, ChosenResponse>;
  readonly #snapshotClient: RequestClient<SnapshotRequest, SnapshotResponse>;
  readonly #probeClient: RequestClient<undefined, Probed>;
  readonly #membershipClient: RequestClient<MembershipRequest, MembershipOutcome>;
  readonly #etcdUrlClient: RequestClient<undefined, EtcdUrl>;
  readonly #reportClient: RequestClient<undefined, Report>;
  #isClosed = false;

  constructor(directory: PeerDirectory, shared: RequestClientOptions) {
    const { limits } = shared;
    this.#directory = directory;
    this.#challenges = shared.signer.challenges;
    this.#chosenClient = new RequestClient(CHOSEN, shared);
    this.#snapshotClient = new RequestClient(SNAPSHOT, shared);
    const quick = { ...limits, fetchMs: limits.probeMs };
    this.#probeClient = new RequestClient(PROBE, { ...shared, limits: quick });
    this.#membershipClient = new RequestClient(MEMBERSHIP, shared);
    this.#etcdUrlClient = new RequestClient(ETCD_URL, { ...shared, limits: quick });
    const ofAll = { ...limits, fetchMs: limits.reportMs, fetches: MAX_MEMBERS };
    this.#reportClient = new RequestClient(OWN_REPORT, { ...shared, limits: ofAll });
  }

  fetchChosen(
    to: ReplicaId,
    request: ChosenRequest,
    done: Fetched<ChosenResponse>,
    onProgress?: OnProgress,
  ): void {
    this.#catchUp(this.#chosenClient, to, [request, done, onProgress]);
  }

  fetchSnapshot(
    to: ReplicaId,
    request: SnapshotRequest,
    done: Fetched<SnapshotResponse>,
    onProgress?: OnProgress,
  ): void {
    this.#catchUp(this.#snapshotClient, to, [request, done, onProgress]);
  }

  #catchUp<Request, Response>(
    client: RequestClient<Request, Response>,
    to: ReplicaId,
    [request, done, onProgress]: [Request, Fetched<Response>, OnProgress | undefined],
  ): void {
    const peer = this.#directory.peers.get(to);
    if (peer === undefined || this.#isClosed) queueMicrotask(() => done(undefined));
    else client.fetchStreamed(peer, request, done, onProgress);
  }

  probe(to: Addressed, done: (response: Probed | undefined) => void): void {
    if (this.#isClosed || !isPeerUrl(to.peerUrl)) return queueMicrotask(() => done(undefined));
    return this.#probeClient.fetch(to, undefined, done);
  }

  sendMembershipRequest(
    to: ReplicaId,
    request: MembershipRequest,
    done: (outcome: MembershipOutcome | undefined) => void,
  ): void {
    const peer = this.#directory.peers.get(to);
    if (peer === undefined || !this.#challenges.has(to) || this.#isClosed) {
      return queueMicrotask(() => done({ type: 'notApplied', reason: 'noLeader' }));
    }
    return this.#membershipClient.fetch(peer, request, done);
  }

  fetchEtcdUrl(to: ReplicaId, done: (response: EtcdUrl | undefined) => void): void {
    this.#askMember(this.#etcdUrlClient, to, done);
  }

  fetchReport(to: ReplicaId, done: (response: Report | undefined) => void): void {
    this.#askMember(this.#reportClient, to, done);
  }

  #askMember<Response>(
    client: RequestClient<undefined, Response>,
    to: ReplicaId,
    done: (response: Response | undefined) => void,
  ): void {
    const peer = this.#directory.peers.get(to);
    const isPossible = peer !== undefined && this.#directory.membership !== undefined;
    if (!isPossible || this.#isClosed) return queueMicrotask(() => done(undefined));
    return client.fetch(peer, undefined, done);
  }

  close(): void {
    this.#isClosed = true;
    this.#chosenClient.close();
    this.#snapshotClient.close();
    this.#probeClient.close();
    this.#membershipClient.close();
    this.#etcdUrlClient.close();
    this.#reportClient.close();
  }
}
