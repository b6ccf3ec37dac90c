/**
 * Moves clients' commands towards the log: the leader puts them into slots, any other replica
 * forwards them to the leader.
 *
 * A batch is cut only when no write of the log is in progress. Commands that arrive during a write
 * form the next batch, so one synced write and one round trip carry many commands. Under load the
 * leader waits a little longer (batch-timing.ts).
 */
import { encodeBatch } from '../../kv/batch-codec.ts';
import { decodeCommand, encodeCommand } from '../../kv/command-codec.ts';
import type { CommandId } from '../../kv/command-id.ts';
import { type ClientCommand, grows, type Operation } from '../../kv/operation.ts';
import { unreachable } from '../../paxos/assert.ts';
import { type Ballot, isHigher, isSame, type ReplicaId, ZERO_BALLOT } from '../../paxos/ballot.ts';
import { ACCESS_CONTROL, levelOf } from '../../paxos/cluster-level.ts';
import { bytesInFlight, canPropose } from '../../paxos/leader.ts';
import type { WriteTrace } from '../../transport/write-trace.ts';
import type { Forward, Forwarded, ForwardedOutcome } from '../../transport/messages/messages.ts';
import type { NotDoneReason, WriteDone, WriteOptions } from '../outcomes.ts';
import { BatchTiming } from './batch-timing.ts';
import { commandId, ForwardFilter } from './forward-filter.ts';
import type { RoleChange } from '../loop.ts';
import type { Scheduler } from '../ports.ts';
import type { PendingWrites } from './pending-writes.ts';
import type { TracedWrite } from '../traces/traced-write.ts';
import { WriteTraces, type WriteTracesOptions } from '../traces/write-traces.ts';

/**
 * Nothing more is proposed while this much is in flight. Heartbeats travel behind the proposals, and
 * would arrive too late behind many large ones.
 */
const MAX_FLIGHT_BYTES = 2 * 1024 * 1024;

export interface ProposerOptions extends WriteTracesOptions {
  readonly writes: PendingWrites;
  readonly scheduler: Pick<Scheduler, 'every'>;
  readonly bootNonce: string;
  readonly limits: WriteTracesOptions['limits'] & { readonly slotBytes: number };
  /** Whether this leader refuses commands that add data at the moment. */
  readonly isGrowthRefused: () => boolean;
}

export class Proposer {
  readonly traces: WriteTraces;
  readonly #options: ProposerOptions;
  readonly #filter = new ForwardFilter();
  readonly #timing = new BatchTiming();
  /** Cancels the timer that ends the wait for more commands. */
  #stopTimer: (() => void) | undefined;
  /** Counts the commands that start at this replica. */
  #counter = 0;
  /** The leader and its ballot, as last reported. */
  #leader: ReplicaId | undefined;
  #ballot: Ballot = ZERO_BALLOT;
  /** The traced writes of the batch that was cut last. */
  #traced: TracedWrite[] = [];

  constructor(options: ProposerOptions) {
    this.#options = options;
    this.traces = new WriteTraces(options);
  }

  /** Queues a command of a client of this replica. `done` is called once, with the outcome. */
  add(operation: Operation, options: WriteOptions, done: WriteDone): void {
    const { bootNonce, clock, loop, writes } = this.#options;
    this.#counter += 1;
    const id = commandId(bootNonce, this.#counter);
    const { deadlineMs, fence, once } = options;
    // Version 0.1.0 cannot read a command with a sender.
    const isKnown = options.by !== undefined && levelOf(loop.core.membership) >= ACCESS_CONTROL;
    const by = isKnown ? options.by : undefined;
    const trace = options.trace === true ? this.traces.begin() : undefined;
    writes.add({
      id,
      bytes: encodeCommand({ id, operation, once, fence, by }),
      deadlineAtMs: clock.nowMs() + deadlineMs,
      origin: undefined,
      settle: this.traces.settling(trace, done),
      sent: undefined,
      trace,
    });
  }

  /**
   * Commands sent to an earlier leader, or proposed in an earlier ballot, can no longer be tracked.
   */
  onRole({ role, ballot, leader }: RoleChange): void {
    const { loop, writes } = this.#options;
    const { self } = loop.core;
    const isNew = leader !== this.#leader || !isSame(ballot, this.#ballot);
    if (!isNew) return;
    if (this.#leader === self) {
      writes.lost('log', 'steppedDown');
      writes.refuse('noLeader', 'forwardedHere');
    } else if (this.#leader !== undefined) {
      writes.lost(this.#leader, 'leaderLost');
    }
    this.#leader = leader;
    this.#ballot = ballot;
    if (role === 'leader') this.#filter.clear();
  }

  /**
   * The epoch has ended. All commands that its leader put into slots are below the stop, so they
   * are chosen, and their clients are answered when they are applied. Forwarded commands without a
   * slot are refused. Commands of the leader's own clients wait for the next leader.
   */
  onEpochEnded(): void {
    const { loop, writes } = this.#options;
    if (this.#leader !== loop.core.self) return;
    this.#leader = undefined;
    writes.refuse('noLeader', 'forwardedHere');
  }

  run(nowMs: number): void {
    const { core } = this.#options.loop;
    if (core.role.name === 'leader') this.#propose();
    else if (core.election.leader !== undefined) this.#forward(core.election.leader, nowMs);
  }

  #propose(): void {
    const { clock, loop, writes } = this.#options;
    if (loop.commit.isBusy || writes.peek() === undefined) return;
    const waitMs = this.#timing.waitMs(writes.unsent, clock.nowMs());
    if (waitMs > 0) return this.#wakeAfter(waitMs);
    while (writes.peek() !== undefined && this.#canPropose()) {
      const commands = this.#cutBatch();
      if (this.#traced.length > 0) this.#traceNext(commands.length);
      loop.input({ type: 'propose', bytes: encodeBatch(commands) });
    }
  }

  #canPropose(): boolean {
    const { core } = this.#options.loop;
    return canPropose(core) && bytesInFlight(core) < MAX_FLIGHT_BYTES;
  }

  #wakeAfter(waitMs: number): void {
    if (this.#stopTimer !== undefined) return;
    const { loop, scheduler } = this.#options;
    this.#stopTimer = scheduler.every(waitMs, () => {
      this.#endWait();
      loop.wake();
    });
  }

  #endWait(): void {
    this.#stopTimer?.();
    this.#stopTimer = undefined;
  }

  /** Takes as many commands from the queue as fit into one slot, but at least one. */
  #cutBatch(): Uint8Array[] {
    const { limits, writes } = this.#options;
    const open = writes.size;
    const commands: Uint8Array[] = [];
    let bytes = 0;
    for (let request = writes.peek(); request !== undefined; request = writes.peek()) {
      bytes += request.bytes.length;
      if (commands.length > 0 && bytes > limits.slotBytes) break;
      commands.push(request.bytes);
      if (request.trace !== undefined) this.#traced.push(request.trace);
      writes.take('log');
    }
    this.#endWait();
    this.#timing.cut(open, commands.length, bytes);
    return commands;
  }

  /** Traces the batch that gets the next slot. */
  #traceNext(commands: number): void {
    const { role } = this.#options.loop.core;
    const traced = this.#traced;
    this.#traced = [];
    if (role.name === 'leader') this.traces.propose(traced, role.ballot, role.nextSlot, commands);
  }

  /** A command is never sent a second time once any of its bytes may have left. */
  #forward(leader: ReplicaId, nowMs: number): void {
    const { loop, network, writes } = this.#options;
    const { heard } = loop.core.election;
    // A fetched slot may show that this leader's ballot is over. A command that waits for the next
    // leader gets a clear answer, whereas one that was sent ends as `unknown`.
    if (isHigher(loop.core.acceptor.promised, heard)) return;
    for (let request = writes.peek(); request !== undefined; request = writes.peek()) {
      const { id, bytes, deadlineAtMs, trace } = request;
      const remainingMs = Math.max(0, Math.floor(deadlineAtMs - nowMs));
      const forward = { type: 'forward', id, ballot: heard, command: bytes, remainingMs } as const;
      const message = trace === undefined ? forward : ({ ...forward, trace: true } as const);
      if (!network.send(leader, message)) return;
      trace?.forward();
      writes.take(leader);
    }
  }

  /**
   * A peer forwards the command of one of its clients. A command that was meant for another ballot
   * is ignored without an answer: this leader may have taken an earlier copy of it, and the sender
   * notices the change of leader by itself.
   */
  receiveForward(from: ReplicaId, message: Forward, nowMs: number): void {
    const { traces } = this;
    const { isGrowthRefused, loop, writes } = this.#options;
    const { role } = loop.core;
    if (role.name !== 'leader' || !isSame(role.ballot, message.ballot)) return;
    const command = commandOf(message);
    if (command === undefined || !this.#filter.take(message.id)) return;
    if (grows(command.operation) && isGrowthRefused()) {
      this.#answerForward(from, message.id, { type: 'notApplied', reason: 'diskFull' });
      return;
    }
    const trace = message.trace === true ? traces.begin() : undefined;
    writes.add({
      id: message.id,
      bytes: message.command,
      deadlineAtMs: nowMs + message.remainingMs,
      origin: from,
      settle: traces.settling(trace, (...result) => {
        this.#answerForward(from, message.id, ...result);
      }),
      sent: undefined,
      trace,
    });
  }

  /** The leader has answered a command that was forwarded to it. */
  receiveForwarded(from: ReplicaId, { id, outcome, trace }: Forwarded): void {
    const { writes } = this.#options;
    if (trace !== undefined) writes.addLeaderTrace(from, id, trace);
    switch (outcome.type) {
      case 'applied':
        return writes.forwarded(from, id, outcome);
      case 'unknown':
        return writes.forwarded(from, id, { type: 'unknown', reason: 'leaderLost' });
      case 'notApplied': {
        const reason = reasonOf(outcome.reason);
        return writes.forwarded(from, id, { type: 'notApplied', reason });
      }
      default:
        return unreachable(outcome);
    }
  }

  /** If the answer is too long, or too much is queued for the peer, it gets `unknown` instead. */
  #answerForward(
    to: ReplicaId,
    id: CommandId,
    outcome: ForwardedOutcome,
    trace?: WriteTrace,
  ): void {
    const { network } = this.#options;
    const traced = trace === undefined ? {} : { trace };
    if (network.send(to, { type: 'forwarded', id, outcome, ...traced })) return;
    const lost = { type: 'unknown', reason: 'the answer could not be sent' } as const;
    network.send(to, { type: 'forwarded', id, outcome: lost });
  }
}

/** `undefined` if the command cannot be decoded. Every replica must be able to decode a slot. */
function commandOf(message: Forward): ClientCommand | undefined {
  try {
    const command = decodeCommand(message.command);
    return command.id === message.id ? command : undefined;
  } catch {
    return undefined;
  }
}

/** The reason that the client of this replica gets when the leader has refused its command. */
function reasonOf(leaderReason: string): NotDoneReason {
  return leaderReason === 'overloaded' || leaderReason === 'diskFull' ? leaderReason : 'noLeader';
}
