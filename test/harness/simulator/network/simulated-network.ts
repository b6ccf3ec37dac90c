/**
 * The network between the simulated replicas. Messages are lost, duplicated, delayed and thereby
 * reordered, and directed links are cut. Connections close when the process at one end dies. The
 * product's own `PeerDirectory` decides at both ends which replicas may talk to each other.
 */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Incarnation } from '../../../../src/paxos/membership.ts';
import { mayOvertake } from '../../../../src/transport/heartbeat-lane.ts';
import { DEFAULT_LIMITS, limitsFor } from '../../../../src/transport/limits.ts';
import type { PeerMessage } from '../../../../src/transport/messages/messages.ts';
import type {
  Network,
  NetworkHandlers,
  SnapshotResponse,
} from '../../../../src/transport/network.ts';
import type { PeerDirectory } from '../../../../src/transport/peer-directory.ts';
import type { Choices } from '../choices.ts';
import type { Plan } from '../plan/plan.ts';
import type { ProbeName, Probes } from '../probes/probes.ts';
import type { RandomStreams } from '../random.ts';
import type { ReleasedReader } from '../replica/released-reader.ts';
import type { Processor } from '../time/processor.ts';
import type { VirtualTime } from '../time/virtual-time.ts';
import { messageBody } from '../trace/message-body.ts';
import type { MessageBody } from '../trace/trace-event.ts';
import type { Trace } from '../trace/trace.ts';
import { Bandwidth, bytesOfMessage } from './bandwidth.ts';
import { Echoes } from './echoes.ts';
import { LinkState } from './link.ts';
import {
  chosenSlotsRequest,
  OpenRequests,
  orderRequest,
  probeRequest,
  type SimulatedRequest,
  snapshotChunkRequest,
  type NetworkObserver,
} from './requests.ts';
import { Wire } from './wire.ts';

/** How soon the other end notices that a process is gone. */
const CLOSE_NOTICE_MS = 2;
/** A connection is closed after this much silence, even if the other end is alive. */
const SILENT_MS = DEFAULT_LIMITS.keepAliveMs * (DEFAULT_LIMITS.silentPeriods + 1);
/** TCP resends the lost parts of a request, unless the link is cut. */
const RESEND_MS = 200;
export interface Endpoint {
  readonly incarnation: Incarnation;
  readonly directory: PeerDirectory;
  readonly handlers: NetworkHandlers;
  /** Set if the replica runs the old version. Checks everything that it receives. */
  readonly released: ReleasedReader | undefined;
  /** A stopped process takes messages when it resumes. */
  readonly process: Pick<Processor, 'stoppedForMs' | 'take'>;
}

export interface SimulatedNetworkOptions {
  readonly time: VirtualTime;
  readonly streams: RandomStreams;
  readonly plan: Plan;
  readonly choices: Choices;
  readonly trace: Trace;
  readonly watch: NetworkObserver;
  readonly probes: Probes;
}

export class SimulatedNetwork {
  #options: SimulatedNetworkOptions;
  readonly #time: VirtualTime;
  readonly #trace: Trace;
  readonly #wire: Wire;
  #isPeaceful = false;
  readonly echoes: Echoes;
  readonly #endpoints = new Map<ReplicaId, Endpoint>();
  readonly #links = new Map<number, LinkState>();
  readonly #openRequests = new OpenRequests();

  constructor(options: SimulatedNetworkOptions) {
    this.#options = options;
    this.#time = options.time;
    this.#trace = options.trace;
    this.echoes = new Echoes(options.time);
    this.#wire = new Wire(options.plan.framed, options.streams.of('wire'));
  }

  /** A replica's process has started. */
  attach(id: ReplicaId, endpoint: Endpoint): void {
    this.#endpoints.set(id, endpoint);
    for (const [peer, other] of this.#endpoints) {
      if (peer === id) continue;
      this.#time.after(CLOSE_NOTICE_MS, () => {
        if (!other.directory.isExpected(id, endpoint.incarnation)) return;
        other.process.take(() => other.handlers.onLink(id));
      });
    }
  }

  /** A replica's process is gone, so its connections close. */
  detach(id: ReplicaId): void {
    const gone = this.#endpoints.get(id);
    this.#endpoints.delete(id);
    this.#openRequests.endAll(id);
    if (gone === undefined) return;
    for (const [peer, other] of this.#endpoints) {
      if (this.link(id, peer).isCut) continue;
      this.#time.after(CLOSE_NOTICE_MS, () => {
        if (this.#endpoints.get(peer) !== other) return;
        if (!other.directory.isExpected(id, gone.incarnation)) return;
        other.process.take(() => other.handlers.onLinkClosed(id));
      });
    }
  }

  /** Closes the connection from this peer, though both ends are alive. */
  closeLink(at: ReplicaId, peer: ReplicaId): void {
    const endpoint = this.#endpoints.get(at);
    endpoint?.process.take(() => endpoint.handlers.onLinkClosed(peer));
  }

  link(from: ReplicaId, to: ReplicaId): LinkState {
    const key = from * 65_536 + to;
    const known = this.#links.get(key);
    if (known !== undefined) return known;
    const { choices, plan, streams } = this.#options;
    const random = streams.of(`link ${from}>${to}`);
    const bandwidth = new Bandwidth(this.#time, plan, streams.of(`bandwidth ${from}>${to}`));
    const link = new LinkState({ from, to }, { plan, random, choices, bandwidth });
    this.#links.set(key, link);
    return link;
  }

  /** Replaces the current partition by one that cuts exactly these directed links. */
  cut(links: readonly (readonly [ReplicaId, ReplicaId])[]): void {
    for (const link of this.#links.values()) link.isPartitioned = false;
    for (const [from, to] of links) this.link(from, to).isPartitioned = true;
  }

  /**
   * From now on, the links between these replicas work well. Earlier messages that would start a
   * campaign are dropped when they arrive.
   */
  calm(ids: readonly ReplicaId[]): void {
    this.#isPeaceful = true;
    for (const from of ids) {
      for (const to of ids) if (from !== to) this.link(from, to).heal();
    }
  }

  /** All links are as unreliable as the plan says again. */
  disturb(): void {
    for (const link of this.#links.values()) link.isCalm = false;
  }

  observeWith(watch: NetworkObserver): void {
    this.#options = { ...this.#options, watch };
  }

  /** Sets the delay of the healed links between these replicas. */
  lengthen(ids: readonly ReplicaId[], oneWayMs: number): void {
    for (const from of ids) {
      for (const to of ids) if (from !== to) this.link(from, to).calmMs = oneWayMs;
    }
  }

  /** The network as one life of one replica sees it. */
  portOf(from: ReplicaId, directory: PeerDirectory): Network {
    // The real network reuses a chunk's memory once the next chunk is asked for.
    let lent: Uint8Array | undefined;
    const lend = (answer: SnapshotResponse | undefined): SnapshotResponse | undefined => {
      if (answer?.type !== 'snapshotChunk') return answer;
      lent = new Uint8Array(answer.records);
      return { ...answer, records: lent };
    };
    return {
      send: (to, message) => this.#send(from, to, message, directory),
      fetchChosen: (to, request, done, onProgress) => {
        const asked = chosenSlotsRequest(() => this.#options.watch, request, done);
        this.#ask(from, to, { ...asked, onProgress }, directory);
      },
      fetchSnapshot: (to, request, done, onProgress) => {
        lent?.fill(0xa5);
        // Nothing is read ahead here, but some chunks share a flush as if it were.
        const hasNext = request.index % 4 > 1;
        const arrived = (answer: SnapshotResponse | undefined): void =>
          done(lend(this.link(to, from).chunkOf(answer)), hasNext);
        this.#ask(from, to, { ...snapshotChunkRequest(request, arrived), onProgress }, directory);
      },
      isReceiving: (peer) => this.link(peer, from).bandwidth.isStreamBusy,
      probe: ({ id }, done) => this.#ask(from, id, probeRequest(done), directory),
      sendMembershipRequest: (to, request, done) =>
        this.#ask(from, to, orderRequest(request, done), directory),
      isLinked: (to) => this.#isLinked(from, to),
    };
  }

  /** Whether both directions of a connection work. */
  #isLinked(from: ReplicaId, to: ReplicaId): boolean {
    const silentMs = this.#endpoints.get(to)?.process.stoppedForMs ?? Infinity;
    return silentMs < SILENT_MS && !this.link(from, to).isCut && !this.link(to, from).isCut;
  }

  /** Returns false if there would be no connection. Messages into a cut link disappear. */
  #send(from: ReplicaId, to: ReplicaId, message: PeerMessage, directory: PeerDirectory): boolean {
    if (!this.#endpoints.has(to) || !this.#isAlive(from, directory)) return false;
    this.#options.watch.sent(from, to, message);
    const number = this.#trace.nextMessage();
    this.#trace.note(from * 64 + to + noteOf(message));
    if (this.#trace.isRecording) this.#recordSent(number, from, to, messageBody(message));
    const parcel = this.#wire.pack(directory, to, message);
    const isFromFaults = !this.#isPeaceful;
    const arrive = (endpoint: Endpoint): void => {
      if (isFromFaults && this.#isPeaceful && startsCampaign(message, this.link(from, to))) return;
      const arrived = parcel(endpoint.directory);
      if (arrived === undefined) {
        this.#reached('frameRefused');
        // A real stream begins with `hello`, which tells who is there even if all else is refused.
        if (this.#options.plan.autoRejoin)
          endpoint.directory.noteHeard({ body: {}, ...directory.headerTo(to, 'hello') });
        return;
      }
      endpoint.directory.noteHeard(arrived.frame);
      this.#options.watch.arrived?.(to, arrived.message);
      endpoint.released?.knows('knownWrites', arrived.frame.knownWrites);
      endpoint.released?.message(arrived.message);
      endpoint.handlers.onMessage(from, arrived.message, arrived.frame.knownWrites);
    };
    this.echoes.note(to, message, () => this.#arrive(to, number, true, arrive));
    const link = this.link(from, to);
    const onEnd = (): void => {
      if (!link.losesType(message.type)) this.#carry(link, number, arrive);
      else if (this.#trace.isRecording) this.#recordLost(number, 'chance');
    };
    if (mayOvertake(message)) onEnd();
    else link.bandwidth.transmit('stream', { bytes: bytesOfMessage(message), onEnd });
    return true;
  }

  /** A process that is gone sends nothing, even if its code is still on the call stack. */
  #isAlive(id: ReplicaId, directory: PeerDirectory): boolean {
    return this.#endpoints.get(id)?.directory === directory;
  }

  /**
   * Delivers the copies of a message. `arrive` runs in the receiving process for each copy. Returns
   * false if all are lost.
   */
  #carry(link: LinkState, number: number, arrive: (endpoint: Endpoint) => void): boolean {
    const arrivals = link.carry();
    if (link.isCut || arrivals.length === 0) {
      this.#trace.note(number);
      if (this.#trace.isRecording) this.#recordLost(number, link.isCut ? 'cut' : 'chance');
      return false;
    }
    const sender = this.#endpoints.get(link.from);
    const receiver = this.#endpoints.get(link.to);
    for (const [copy, delayMs] of arrivals.entries()) {
      this.#time.after(delayMs, () => {
        if (this.#hasBegunAgain(link.from, sender)) this.#reached('messageOfEarlierLife');
        if (copy > 0 && this.#hasBegunAgain(link.to, receiver)) this.#reached('copyInLaterLife');
        this.#arrive(link.to, number, copy > 0, arrive);
      });
    }
    return true;
  }

  /**
   * Resends until the message gets through or the link is cut. `send` records each attempt and
   * returns its number.
   */
  #carryAtLast(link: LinkState, send: () => number, arrive: (endpoint: Endpoint) => void): void {
    if (this.#carry(link, send(), arrive) || link.isCut) return;
    this.#time.after(RESEND_MS, () => this.#carryAtLast(link, send, arrive));
  }

  #hasBegunAgain(id: ReplicaId, then: Endpoint | undefined): boolean {
    const now = this.#endpoints.get(id);
    return now !== then && now !== undefined && then !== undefined;
  }

  #reached(name: ProbeName): void {
    this.#options.probes.reached(name);
  }

  #arrive(
    to: ReplicaId,
    number: number,
    repeated: boolean,
    arrive: (endpoint: Endpoint) => void,
  ): void {
    const endpoint = this.#endpoints.get(to);
    this.#trace.note(endpoint === undefined ? -number : number);
    if (endpoint === undefined) {
      if (this.#trace.isRecording) this.#recordLost(number, 'down');
      return;
    }
    if (this.#trace.isRecording) {
      this.#trace.record({ type: 'delivered', message: number, repeated });
    }
    endpoint.process.take(() => arrive(endpoint));
  }

  /** A request and its answer. Each may be lost or late, and only the first copy of each counts. */
  #ask<Answer>(
    from: ReplicaId,
    to: ReplicaId,
    request: SimulatedRequest<Answer>,
    directory: PeerDirectory,
  ): void {
    const asker = this.#endpoints.get(from);
    let isDone = false;
    const finish = (answer: Answer | undefined): void => {
      if (isDone || this.#endpoints.get(from) !== asker) return;
      isDone = true;
      this.#openRequests.delete(close);
      asker?.process.take(() => {
        if (asker.released !== undefined) request.answeredTo(asker.released, answer);
        request.done(answer);
      });
    };
    const close = (): void => this.#time.after(CLOSE_NOTICE_MS, () => finish(undefined));
    const { core, tickMs } = this.#options.plan.limits;
    const { fetchMs, probeMs } = limitsFor(core.leaderTimeoutTicks * tickMs);
    let packets = 0;
    const awaitPacket = (): void => {
      const seen = (packets += 1);
      this.#time.after(request.type === 'probe' ? probeMs : fetchMs, () => {
        if (seen === packets) finish(undefined);
      });
    };
    const onPacket = (): boolean => {
      if (isDone || this.#endpoints.get(from) !== asker || this.link(to, from).isCut) return false;
      awaitPacket();
      asker?.process.take(() => {
        isDone ||= request.onProgress?.() === false;
      });
      return true;
    };
    awaitPacket();
    if (this.link(from, to).refusesRequest() || !this.#endpoints.has(to)) return close();
    this.#openRequests.add(to, close);
    const header = directory.headerTo(to, request.type);
    const ask = (): number => this.#noteFetch(from, to, () => request.asked);
    let isServed = false;
    this.#carryAtLast(this.link(from, to), ask, (endpoint) => {
      const refusal = endpoint.directory.judge({ ...header, body: undefined }, request.type);
      if (isServed) return;
      isServed = true;
      endpoint.released?.knows('request', request.content);
      const answer = (answered: Answer | undefined): void => {
        if (!this.#endpoints.has(from)) return;
        const send = (): number => this.#noteFetch(to, from, () => request.answered(answered));
        const back = this.link(to, from);
        const onEnd = (): void => this.#carryAtLast(back, send, () => finish(answered));
        const bytes = request.bytesOf?.(answered) ?? 0;
        back.bandwidth.transmit('ownConnection', { bytes, onPacket, onEnd });
      };
      if (refusal === undefined) request.serve(endpoint.handlers, from, to, answer);
      else answer(undefined);
    });
  }

  #noteFetch(from: ReplicaId, to: ReplicaId, body: () => MessageBody): number {
    const number = this.#trace.nextMessage();
    this.#trace.note(from * 64 + to);
    if (this.#trace.isRecording) this.#recordSent(number, from, to, body());
    return number;
  }

  #recordSent(message: number, from: ReplicaId, to: ReplicaId, body: MessageBody): void {
    this.#trace.record({ type: 'sent', message, from, to, body });
  }

  #recordLost(message: number, why: 'chance' | 'cut' | 'down'): void {
    this.#trace.record({ type: 'lost', message, why });
  }
}

/**
 * Represents a message in the trace's hash: its type, and its ballot and slot if any. Below 2^52.
 */
function noteOf(message: PeerMessage): number {
  const { type } = message;
  const kind = type.length * 4_096 + type.charCodeAt(0) * 65_536 * 4;
  const ballot = 'ballot' in message ? message.ballot.round * 64 + message.ballot.leader : 0;
  const slot = 'slot' in message ? message.slot : 0;
  return kind + ballot * 2 ** 26 + slot * 2 ** 38;
}

/**
 * Whether a late message rightly makes a replica campaign beside a healthy leader. One that is cut
 * off has not heard of that leader, and still waits for the answers to its pre-vote.
 */
function startsCampaign({ type }: PeerMessage, link: LinkState): boolean {
  return type === 'handOver' || (type === 'campaignChecked' && link.isCut);
}
