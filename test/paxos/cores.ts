/**
 * Runs several cores side by side and puts everything around them under the control of a test.
 * Messages wait until the test delivers them, single directions of a link can be cut, disks can
 * hang, and time passes in ticks. By default a write is durable at once, a chosen slot is applied
 * at once, and a fetched slot is served at once.
 */
import type { ReplicaId } from '../../src/paxos/ballot.ts';
import type { EpochProposal, Slot } from '../../src/paxos/command.ts';
import { startCore, step } from '../../src/paxos/core.ts';
import type { CoreState, Leader } from '../../src/paxos/core-state.ts';
import { type CoreLimits, DEFAULT_CORE_LIMITS } from '../../src/paxos/core-limits.ts';
import type { Effect, Input, LogRecord } from '../../src/paxos/effects.ts';
import { startNextEpoch } from '../../src/paxos/reconfiguration/epochs.ts';
import { majorities, type Membership, type QuorumSizes } from '../../src/paxos/membership.ts';
import type { Message } from '../../src/paxos/messages.ts';
import { epochOf, foundingMembership, recover } from './founding.ts';

export interface Envelope {
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  readonly message: Message;
}

/** Everything around one core: its disk, its waiting messages and its store. */
interface HostedCore {
  core: CoreState;
  readonly disk: LogRecord[];
  /** Requested but not durable yet. */
  pending: LogRecord[];
  held: { readonly after: number; readonly envelope: Envelope }[];
  durable: number;
  isHung: boolean;
  /** The chosen commands, in slot order. */
  readonly chosen: EpochProposal[];
  readonly effects: Effect[];
}

export interface CoresOptions {
  readonly replicas: number;
  /** Members that do not vote at first. */
  readonly nonVoting?: readonly ReplicaId[];
  readonly quorums?: QuorumSizes;
  /** The possible holders of read leases, with the length of each. */
  readonly readLeasesMs?: Readonly<Record<ReplicaId, number>>;
  readonly limits?: Partial<CoreLimits>;
  /** If false, the test itself reports slots as `applied`. */
  readonly applies?: boolean;
}

export class Cores {
  readonly membership: Membership;
  readonly limits: CoreLimits;
  readonly #applies: boolean;
  /** If false, requests for chosen slots get no answer. */
  answersFetches = true;
  readonly #places = new Map<ReplicaId, HostedCore>();
  readonly #cut = new Set<string>();
  #lives = 0;
  nowMs = 0;
  /** Messages that are not delivered yet, in sending order. */
  waiting: Envelope[] = [];
  /** All messages ever sent. */
  readonly sent: Envelope[] = [];

  constructor(options: CoresOptions) {
    this.membership = foundingMembership(options);
    this.limits = { ...DEFAULT_CORE_LIMITS, ...options.limits };
    this.#applies = options.applies ?? true;
    for (const { id } of this.membership.members) this.#start(id, [], 0);
  }

  core(id: ReplicaId): CoreState {
    return this.#hosted(id).core;
  }

  leaderRole(id: ReplicaId): Leader {
    const { role } = this.core(id);
    if (role.name !== 'leader') throw new Error(`replica ${id} is a ${role.name}`);
    return role;
  }

  roles(): string[] {
    return [...this.#places.values()].map(({ core }) => core.role.name);
  }

  chosen(id: ReplicaId): readonly EpochProposal[] {
    return this.#hosted(id).chosen;
  }

  /** The chosen commands as text: `NOOP`, `STOP`, or the bytes of the batch. */
  log(id: ReplicaId): string[] {
    return this.chosen(id).map(({ command }) => {
      if (command.type === 'noop') return 'NOOP';
      if (command.type === 'stop') return 'STOP';
      return new TextDecoder().decode(command.bytes);
    });
  }

  /** All effects of one type that this replica's core returned, in order. */
  effects<T extends Effect['type']>(id: ReplicaId, type: T): Extract<Effect, { type: T }>[] {
    return this.#hosted(id).effects.filter(
      (effect): effect is Extract<Effect, { type: T }> => effect.type === type,
    );
  }

  /** All messages of one type that were sent, in order. */
  sentOf<T extends Message['type']>(
    type: T,
    from?: ReplicaId,
  ): { from: ReplicaId; to: ReplicaId; message: Extract<Message, { type: T }> }[] {
    return this.sent.flatMap((envelope) => {
      const { message } = envelope;
      if (!isOf(message, type)) return [];
      return from === undefined || envelope.from === from ? [{ ...envelope, message }] : [];
    });
  }

  input(id: ReplicaId, input: Input): Effect[] {
    const hosted = this.#hosted(id);
    const effects = step(hosted.core, this.nowMs, input);
    this.#execute(id, hosted, effects);
    return effects;
  }

  /** Delivers a message that nobody sent just now, such as a late duplicate. */
  inject(from: ReplicaId, to: ReplicaId, message: Message): Effect[] {
    return this.input(to, { type: 'message', from, message });
  }

  propose(id: ReplicaId, text: string): void {
    this.input(id, { type: 'propose', bytes: new TextEncoder().encode(text) });
  }

  /**
   * Proposes the end of the epoch. The next epoch has these voters and, by default, majority
   * quorums.
   */
  stop(id: ReplicaId, voters: readonly ReplicaId[], quorums = majorities(voters.length)): void {
    this.input(id, { type: 'stop', membership: this.next(id, voters, quorums) });
  }

  /** A valid next membership after the one of this replica. */
  next(
    id: ReplicaId,
    voters: readonly ReplicaId[],
    quorums = majorities(voters.length),
  ): Membership {
    const { membership } = this.core(id);
    const members = this.membership.members
      .filter((member) => voters.includes(member.id))
      .map((member) => ({ ...member, role: 'voter' as const }));
    return { ...membership, epoch: membership.epoch + 1, members, quorums };
  }

  /** Lets time pass at one replica while no message arrives. */
  tick(id: ReplicaId, times = 1, diskStalled = false): void {
    for (let done = 0; done < times; done += 1) this.input(id, { type: 'tick', diskStalled });
  }

  /** Lets time pass for all replicas and delivers all messages after each tick. */
  run(ticks: number): void {
    for (let done = 0; done < ticks; done += 1) {
      this.nowMs += 10;
      for (const id of this.#places.keys()) this.tick(id);
      this.deliver();
    }
  }

  /**
   * Delivers the messages that `wanted` selects, and those that result from them, except over cut
   * links.
   */
  deliver(wanted: (envelope: Envelope) => boolean = () => true): void {
    for (;;) {
      const next = this.waiting.findIndex((envelope) => wanted(envelope));
      if (next < 0) return;
      const [envelope] = this.waiting.splice(next, 1);
      if (envelope === undefined || this.#isCut(envelope.from, envelope.to)) continue;
      const { from, to, message } = envelope;
      this.input(to, { type: 'message', from, message });
    }
  }

  /** Takes messages off the network, to deliver them later or to lose them. */
  take(wanted: (envelope: Envelope) => boolean = () => true): Envelope[] {
    const taken = this.waiting.filter(wanted);
    this.waiting = this.waiting.filter((envelope) => !wanted(envelope));
    return taken;
  }

  /** Cuts single directions of links, such as `'1>2'`. */
  cut(...links: readonly string[]): void {
    for (const link of links) this.#cut.add(link);
  }

  isolate(id: ReplicaId): void {
    for (const peer of this.#places.keys()) this.cut(`${id}>${peer}`, `${peer}>${id}`);
  }

  heal(): void {
    this.#cut.clear();
  }

  hangDisk(id: ReplicaId): void {
    this.#hosted(id).isHung = true;
  }

  /** Completes pending writes and sends the messages that waited for them. */
  wakeDisk(id: ReplicaId): void {
    const hosted = this.#hosted(id);
    hosted.isHung = false;
    this.#settle(hosted);
  }

  /**
   * Simulates a power failure: writes that are not durable are lost, and so are messages on their
   * way here.
   */
  restart(id: ReplicaId): void {
    const { disk, chosen } = this.#hosted(id);
    this.waiting = this.waiting.filter(({ to }) => to !== id);
    this.#start(id, disk, chosen.length);
  }

  /** Makes this replica leader by any means. */
  elect(id: ReplicaId): void {
    this.input(id, { type: 'campaign' });
    this.deliver();
    this.leaderRole(id);
  }

  #start(id: ReplicaId, disk: LogRecord[], appliedUpTo: Slot): void {
    this.#lives += 1;
    const old = this.#places.get(id);
    const { membership, epochFrom } = epochOf(this.membership, old?.chosen ?? []);
    const read = recover(disk, appliedUpTo, membership.epoch);
    const { core, effects } = startCore({
      self: id,
      membership,
      limits: this.limits,
      recovered: { ...read, epochFrom, chosenUpTo: appliedUpTo, appliedUpTo, floor: 0, timeMs: 0 },
      seed: this.#lives,
      firstNonce: this.#lives * 1_000_000,
      nowMs: this.nowMs,
    });
    const hosted: HostedCore = {
      core,
      disk,
      pending: [],
      held: [],
      durable: 0,
      isHung: false,
      chosen: old?.chosen ?? [],
      effects: [],
    };
    this.#places.set(id, hosted);
    this.#execute(id, hosted, effects);
  }

  #hosted(id: ReplicaId): HostedCore {
    const hosted = this.#places.get(id);
    if (hosted === undefined) throw new Error(`no replica ${id}`);
    return hosted;
  }

  #execute(id: ReplicaId, hosted: HostedCore, effects: readonly Effect[]): void {
    hosted.effects.push(...effects);
    for (const effect of effects) {
      if (effect.type === 'write') hosted.pending.push(effect.record);
      else if (effect.type === 'send') {
        const { to, message, after } = effect;
        hosted.held.push({ after, envelope: { from: id, to, message } });
      } else if (effect.type === 'chosen') this.#choose(id, hosted, effect.slot);
    }
    this.#settle(hosted);
    for (const effect of effects) if (effect.type === 'fetch') this.#serve(id, effect);
    for (const effect of effects) if (effect.type === 'epochEnded') this.#resume(id, hosted);
  }

  /** Starts the next epoch after the step, as the replica's loop does. */
  #resume(id: ReplicaId, hosted: HostedCore): void {
    const { core, effects } = startNextEpoch(hosted.core, this.nowMs);
    hosted.core = core;
    this.#execute(id, hosted, effects);
  }

  /** Completes writes unless the disk hangs, and sends the messages that waited for them. */
  #settle(hosted: HostedCore): void {
    if (!hosted.isHung) {
      hosted.disk.push(...hosted.pending);
      hosted.durable += hosted.pending.length;
      hosted.pending = [];
    }
    const leaving = hosted.held.filter(({ after }) => after <= hosted.durable);
    hosted.held = hosted.held.filter(({ after }) => after > hosted.durable);
    for (const { envelope } of leaving) {
      this.waiting.push(envelope);
      this.sent.push(envelope);
    }
  }

  #choose(id: ReplicaId, hosted: HostedCore, slot: Slot): void {
    const entry = hosted.core.acceptor.accepted.get(slot);
    if (entry === undefined) throw new Error(`slot ${slot} is chosen without a command`);
    hosted.chosen.push({ slot, ...entry });
    if (this.#applies) this.input(id, { type: 'applied', upTo: slot });
  }

  #serve(id: ReplicaId, { to, from }: Extract<Effect, { type: 'fetch' }>): void {
    if (!this.answersFetches) return;
    const isThere = !this.#isCut(id, to) && !this.#isCut(to, id);
    const proposals = isThere ? this.chosen(to).slice(from - 1) : undefined;
    this.input(id, { type: 'fetched', from: to, proposals });
  }

  #isCut(from: ReplicaId, to: ReplicaId): boolean {
    return from !== to && this.#cut.has(`${from}>${to}`);
  }
}

function isOf<T extends Message['type']>(
  message: Message,
  type: T,
): message is Extract<Message, { type: T }> {
  return message.type === type;
}
