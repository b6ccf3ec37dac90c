/**
 * The etcd port: etcd's v3 API as gRPC and as JSON. This file is loaded only if the port is on. A call
 * passes through:
 *
 *     listener/listener.ts        tells HTTP/2 from HTTP/1.1
 *     http2/connection.ts         turns the frames of HTTP/2 into streams
 *     listener/http2-requests.ts  tells gRPC from JSON
 *     listener/admission.ts       checks the token and the load
 *     listener/exchange.ts        reads requests and sends responses, within the limits
 *     kv/, watch/, leases/, ...   the handler of the method, which sees only a `Call` (call.ts)
 */
import type { ApiLimits } from '../api/limits.ts';
import type { PortTls } from '../certificates/port-tls.ts';
import type { OnTlsFailure } from '../certificates/tls-failures.ts';
import { LooseTimers } from '../runtime/loose-timers.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { MemberEtcdUrl } from '../transport/messages/probe-messages.ts';
import { MemberUrls, type UrlOptions } from './cluster/member-urls.ts';
import { stateSizeIn } from './cluster/state-size.ts';
import { UrlFile } from './cluster/url-file.ts';
import { metricsPage } from './etcd-metrics.ts';
import { type Failure, FAILURES, ofServer } from './failures.ts';
import { ETCD_LIMITS, type EtcdLimits } from './limits.ts';
import { GrpcGate } from './listener/grpc-gate.ts';
import { HeldConnections } from './listener/held-connections.ts';
import { Listener } from './listener/listener.ts';
import { Load } from './listener/load.ts';
import { routesOf } from './listener/routes.ts';
import { metricsOf } from './metrics.ts';
import { type LongLivedCall, PortContext, type PortOptions } from './port-context.ts';
import { authService } from './auth/auth-service.ts';
import { clusterService } from './cluster/cluster-service.ts';
import { HEALTH_SERVICE } from './cluster/health-service.ts';
import { maintenanceService } from './cluster/maintenance-service.ts';
import type { Handlers } from './handlers.ts';
import { KV_SERVICE } from './kv/kv-service.ts';
import { leaseService } from './leases/lease-service.ts';
import { electionService } from './locks/election-service.ts';
import { lockService } from './locks/lock-service.ts';
import { watchService } from './watch/watch-stream.ts';

export interface EtcdPortOptions extends Omit<PortOptions, 'limits'>, Omit<UrlOptions, 'replica'> {
  /** The limits shared by both client ports, plus overrides of the etcd port's defaults. */
  readonly limits: ApiLimits & Partial<EtcdLimits> & Pick<EtcdLimits, 'leaderlessMs'>;
  readonly dataDir: string;
  /** The replica's timers for chores, to share their wake-ups. */
  readonly chores?: LooseTimers;
  /** Where the members' etcd URLs are kept across restarts. */
  readonly urlFile?: string;
  readonly warn?: (text: string) => void;
  readonly tls?: PortTls | undefined;
  readonly onTlsFailure?: OnTlsFailure;
}

const TICK_MS = 100;
const SWEEP_MS = 450;
const CANNOT_SERVE = ofServer('unavailable', 'this member cannot serve now, use another');

export class EtcdPort {
  readonly #port: PortContext;
  readonly #listener: Listener;
  readonly #urls: MemberUrls;
  readonly #urlFile: UrlFile | undefined;
  readonly #gate: GrpcGate;
  readonly #load = new Load();
  readonly #chores: LooseTimers;
  #stopTicks: (() => void) | undefined;
  #sweptAtMs = 0;

  constructor(options: EtcdPortOptions) {
    const { api, clock, dataDir, replica, tls, urlFile, warn = () => undefined } = options;
    const requestBytes = Math.max(ETCD_LIMITS.requestBytes, options.limits.valueBytes);
    const limits = { ...ETCD_LIMITS, requestBytes, ...options.limits };
    const port = new PortContext({ ...options, limits });
    const load = this.#load;
    this.#port = port;
    this.#chores = options.chores ?? new LooseTimers();
    this.#gate = new GrpcGate({ clock, replica, warn, onClosed: () => this.#sendClientsAway() });
    this.#urlFile = urlFile === undefined ? undefined : new UrlFile(urlFile, warn);
    this.#urls = new MemberUrls(options, this.#urlFile);
    const stateBytes = stateSizeIn(dataDir, clock);
    const handlers = handlersOf(this.#urls, stateBytes);
    const metricsText = metricsPage(port, {
      load,
      stateBytes,
      traffic: () => this.#listener.traffic,
    });
    const held = new HeldConnections(port);
    this.#listener = new Listener(
      { port, load, gate: this.#gate, held, routes: routesOf(handlers), metricsText },
      tls,
      options.onTlsFailure,
    );
    api.metrics.add(metricsOf(port, load, this.#listener));
    api.access.onChange(() =>
      this.#endLongLived(FAILURES.invalidToken, (call) => call.hasLostAccess()),
    );
  }

  /** Starts listening and resolves to the port number. Port 0 picks a free one. */
  async listen(address: { readonly host: string; readonly port: number }): Promise<number> {
    const port = await this.#listener.listen(address);
    this.#gate.check();
    this.#stopTicks = this.#chores.every(TICK_MS, () => this.#tick());
    return port;
  }

  /** The etcd URLs of the other members, as far as this replica knows them. */
  get peerUrls(): readonly MemberEtcdUrl[] {
    return this.#urls.known;
  }

  /** Marks a peer's cached etcd URL as stale. Call it when that peer connects to this replica. */
  onLink(peer: ReplicaId): void {
    this.#urls.onLink(peer);
  }

  /** Ends open-ended calls, lets others finish for at most `drainMs`, and closes the connections. */
  async close(): Promise<void> {
    await this.#listener.close(() => {
      this.#port.isClosing = true;
      // Go's client does not retry these two streams after their first message.
      this.#endLongLived(
        FAILURES.stopped,
        ({ method }) => method !== 'RangeStream' && method !== 'Snapshot',
      );
    });
    this.#stopTicks?.();
    await this.#urlFile?.settle();
  }

  #tick(): void {
    const { clock, replica } = this.#port;
    const nowMs = clock.nowMs();
    if (this.#port.isLongLeaderless()) {
      this.#endLongLived(FAILURES.noLeader, (call) => call.needsLeader);
    } else if (this.#port.api.outage.isOn && replica.leader() !== undefined) {
      this.#endLongLived(FAILURES.timedOut, (call) => call.needsLeader);
    }
    // Not "no leader", after which Go's client would give up the watch instead of reopening it.
    if (this.#port.api.outage.isOn)
      this.#endLongLived(CANNOT_SERVE, (call) => call.endsInOutageFromMs <= nowMs);
    this.#gate.check();
    for (const look of this.#load.awaitingStart) look();
    if (nowMs - this.#sweptAtMs < SWEEP_MS) return;
    this.#sweptAtMs = nowMs;
    // A removed replica receives no more changes, so its long-lived calls would wait forever.
    if (replica.isRemoved()) this.#endLongLived(FAILURES.removed, () => true);
    this.#endLongLived(FAILURES.deadlineExceeded, (call) => call.isOverdue);
    this.#listener.sweep(nowMs);
    this.#urls.save();
    void this.#urls.refresh();
  }

  #sendClientsAway(): void {
    const failure = this.#port.replica.isRemoved() ? FAILURES.removed : CANNOT_SERVE;
    // The GOAWAY comes first, so that clients reopen their streams at another member.
    this.#listener.sendAway(failure.text);
    this.#endLongLived(failure, () => true);
  }

  #endLongLived(failure: Failure, isMeant: (call: LongLivedCall) => boolean): void {
    for (const call of this.#port.longLived) if (isMeant(call)) call.fail(failure);
  }
}

/** Builds the handlers of all services. Each service is created once and may keep state. */
function handlersOf(urls: MemberUrls, stateBytes: () => Promise<number>): Handlers {
  return {
    ...watchService(),
    ...leaseService(),
    ...lockService(),
    ...electionService(),
    ...KV_SERVICE,
    ...clusterService(urls),
    ...maintenanceService(stateBytes),
    ...authService(),
    ...HEALTH_SERVICE,
  };
}
