/**
 * One step of one replica. The real core runs and its effects are executed. On the way, the disk
 * and all sent messages are checked.
 */
import { AssertionFailed, unreachable } from '../../../../src/runtime/assert.ts';
import {
  type Ballot,
  formatBallot,
  isAtLeast,
  isHigher,
  isSame,
  type ReplicaId,
  ZERO_BALLOT,
} from '../../../../src/paxos/ballot.ts';
import { type Command, isSameCommand, type Slot } from '../../../../src/paxos/command.ts';
import { step } from '../../../../src/paxos/core.ts';
import { startNextEpoch } from '../../../../src/paxos/reconfiguration/epochs.ts';
import { sendHeartbeats } from '../../../../src/paxos/leadership/heartbeats.ts';
import type { StepContext } from '../../../../src/paxos/step-context.ts';
import type { Epoch } from '../../../../src/paxos/membership.ts';
import type { CoreState, Leader } from '../../../../src/paxos/core-state.ts';
import type { Effect, Input, LogRecord } from '../../../../src/paxos/effects.ts';
import type { Message } from '../../../../src/paxos/messages.ts';
import { Violation } from '../system.ts';
import { check, type ObservedEvent } from './ghost.ts';
import { HOLDERS_END_MS, LEASE_MS, tickWithoutTimeouts } from './lease-clock.ts';
import {
  copyMachine,
  type Disk,
  diskOf,
  type EpochDisk,
  type Held,
  openEpoch,
  type Machine,
  restarted,
} from './machine.ts';
import { nameMessage } from './state-names.ts';
import type { CoreScope } from './scope.ts';

export type MachineInput =
  | Input
  /** Makes all pending writes durable. */
  | { readonly type: 'sync' }
  | { readonly type: 'crash' }
  | { readonly type: 'heartbeat' }
  /** The next jump of the clock (lease-clock.ts). */
  | { readonly type: 'expire' };

export interface Fetch {
  readonly to: ReplicaId;
  readonly from: Slot;
}

interface MachineStep {
  readonly machine: Machine;
  /** The messages that were sent. */
  readonly sent: readonly { readonly to: ReplicaId; readonly message: Message }[];
  readonly fetches: readonly Fetch[];
  readonly events: readonly ObservedEvent[];
}

/** Does not change `machine`. Throws a `Violation` if an invariant is broken. */
export function stepMachine(machine: Machine, input: MachineInput, scope: CoreScope): MachineStep {
  const work = new MachineStepInProgress(machine, scope);
  try {
    return work.run(input);
  } catch (error) {
    if (error instanceof Error && error.name === AssertionFailed.name) {
      throw new Violation(error.message, `replica ${machine.core.self}`);
    }
    throw error;
  }
}

class MachineStepInProgress {
  readonly #scope: CoreScope;
  #machine: Machine;
  readonly #sent: { to: ReplicaId; message: Message }[] = [];
  readonly #fetches: Fetch[] = [];
  readonly #events: ObservedEvent[] = [];
  /** For each epoch, the promise that was durable before the current write. */
  #promisedBefore: ReadonlyMap<Epoch, Ballot>;
  #hasPrepared = false;
  #deliversHeartbeats: boolean;
  /** Whether the input is an answer to a read whose quorum this replica collects. */
  #isCollecting = false;
  /** Messages that the replica sent to itself and has not handled yet. */
  #own: Message[] = [];

  constructor(machine: Machine, scope: CoreScope) {
    this.#machine = copyMachine(machine);
    this.#promisedBefore = promisesOf(machine.disk);
    this.#scope = scope;
    this.#deliversHeartbeats = scope.heartbeats;
  }

  run(input: MachineInput): MachineStep {
    if (input.type === 'crash') this.#crash();
    else if (input.type === 'sync') this.#sync();
    else if (input.type === 'heartbeat') this.#heartbeat();
    else if (input.type === 'expire') this.#expire();
    else this.#step(input);
    this.#settle();
    return {
      machine: this.#machine,
      sent: this.#sent,
      fetches: this.#fetches,
      events: this.#events,
    };
  }

  #crash(): void {
    const { machine, effects } = restarted(this.#machine, this.#scope);
    this.#machine = machine;
    this.#execute(effects, 0);
  }

  #heartbeat(): void {
    const { role } = this.#machine.core;
    this.#deliversHeartbeats = true;
    if (role.name === 'leader') this.#call((context) => sendHeartbeats(context, role));
  }

  #expire(): void {
    const machine = this.#machine;
    machine.nowMs = machine.nowMs === 0 ? HOLDERS_END_MS : LEASE_MS;
    // Cluster time stands still, because the names of commands leave out their timestamps.
    machine.core.leadingSince = { stampMs: 0, atMs: machine.nowMs };
    this.#call(tickWithoutTimeouts);
  }

  /** Runs a part of what the core does in a tick. */
  #call(part: (context: StepContext) => void): void {
    const { core, nowMs } = this.#machine;
    const before = core.learner.chosenUpTo;
    const effects: Effect[] = [];
    part({ core, nowMs, effects });
    this.#execute(effects, before);
  }

  #step(input: Input): void {
    const { core, nowMs } = this.#machine;
    const wasLeader = core.role.name === 'leader';
    const before = core.learner.chosenUpTo;
    const { type } = input.type === 'message' ? input.message : input;
    if (type === 'read' || type === 'collectRead') this.#events.push({ type: 'readStarted' });
    this.#isCollecting = type === 'readConfirmed';
    const effects = step(core, nowMs, input);
    if (!wasLeader && core.role.name === 'leader') this.#takeLeadership(core, core.role);
    this.#execute(effects, before);
    // These messages end a lease, which the leader acts on in its next tick.
    if (type === 'promise' || type === 'leaseReturned') this.#call(tickWithoutTimeouts);
  }

  /** Handles the replica's own messages. With a fast disk, also completes all writes. */
  #settle(): void {
    for (;;) {
      const own = this.#own.shift();
      if (own !== undefined) {
        this.#step({ type: 'message', from: this.#machine.core.self, message: own });
      } else if (!this.#machine.hasSlowDisk && this.#machine.pending.length > 0) {
        this.#sync();
      } else {
        return;
      }
    }
  }

  #takeLeadership(core: CoreState, role: Leader): void {
    const log: Command[] = [];
    for (let slot = 1; slot < role.nextSlot; slot += 1) {
      const entry = role.inFlight.get(slot) ?? core.acceptor.accepted.get(slot);
      if (entry !== undefined) log[slot - 1] = entry.command;
    }
    const { epoch } = core.membership;
    this.#events.push({ type: 'leads', epoch, ballot: role.ballot, log });
  }

  #execute(effects: readonly Effect[], chosenUpTo: Slot): void {
    let last = chosenUpTo;
    for (const effect of effects) {
      switch (effect.type) {
        case 'write':
          this.#machine.pending = [...this.#machine.pending, effect.record];
          break;
        case 'send':
          this.#send(effect);
          break;
        case 'chosen':
          check(effect.slot === last + 1, 'I11: slots are learned in order', `slot ${effect.slot}`);
          last = effect.slot;
          this.#learn(effect.slot, effect.command);
          break;
        case 'fetch':
          this.#fetches.push({ to: effect.to, from: effect.from });
          break;
        case 'fetchSnapshot':
          throw new Violation('no log is trimmed here', `replica ${effect.to} said so`);
        case 'epochEnded':
          this.#startNextEpoch();
          break;
        case 'alarm':
          throw new Violation('no alarms', effect.reason);
        case 'readIndexed':
          this.#events.push({
            type: this.#isCollecting ? 'readCollected' : 'readIndexed',
            readIndex: effect.readIndex,
          });
          break;
        case 'roleChanged':
        case 'readRefused':
          break;
        default:
          return unreachable(effect);
      }
    }
  }

  #learn(slot: Slot, command: Command): void {
    const { epochFrom, membership, self } = this.#machine.core;
    // After a restart, slots of earlier epochs are handed on again.
    const epoch = slot < epochFrom ? membership.epoch - 1 : membership.epoch;
    this.#events.push({ type: 'learned', epoch, by: self, slot, command });
  }

  #startNextEpoch(): void {
    const { core, effects } = startNextEpoch(this.#machine.core, this.#machine.nowMs);
    this.#machine = { ...this.#machine, core };
    this.#execute(effects, core.learner.chosenUpTo);
  }

  #send(held: Held): void {
    if (held.after > this.#machine.durable) this.#machine.held = [...this.#machine.held, held];
    else this.#release(held);
  }

  /** Writes everything pending in one batch, together with the present `chosenUpTo`. */
  #sync(): void {
    const machine = this.#machine;
    const { pending, held } = machine;
    this.#promisedBefore = promisesOf(machine.disk);
    machine.disk.chosenUpTo = machine.core.learner.chosenUpTo;
    machine.durable += pending.length;
    machine.pending = [];
    machine.held = [];
    for (const record of pending) this.#makeDurable(record);
    for (const one of held) this.#send(one);
    this.#promisedBefore = promisesOf(machine.disk);
  }

  /** I4 and I5. */
  #makeDurable(record: LogRecord): void {
    const { epoch } = record;
    const { core } = this.#machine;
    const disk = openEpoch(this.#machine.disk, epoch);
    const by = core.self;
    const text = `replica ${by}: ${formatBallot(record.ballot)}`;
    if (record.type === 'promised') {
      check(isAtLeast(record.ballot, disk.promised), 'I4: promises never decrease', text);
      disk.promised = record.ballot;
      this.#events.push({ type: 'promised', epoch, by, ballot: record.ballot });
      return;
    }
    const { slot, ballot, command } = record;
    const before = disk.accepted.get(slot);
    const isLower = before !== undefined && isHigher(before.ballot, ballot);
    check(!isLower, 'I5: accepted ballots never decrease', text);
    const isPromised = isAtLeast(disk.promised, ballot);
    check(isPromised, 'I4: nothing is accepted above the promise', text);
    disk.accepted.set(slot, { ballot, command });
    this.#events.push({ type: 'accepted', epoch, by, slot, ballot, command });
  }

  /**
   * I20: a replica that votes in an epoch has everything before it on disk and knows that it is
   * chosen.
   */
  #checkCaughtUp(message: Message): void {
    const { core, disk } = this.#machine;
    if (message.type !== 'promise' && message.type !== 'accepted') return;
    if (message.epoch < core.membership.epoch) return;
    const isCaughtUp = disk.chosenUpTo >= core.epochFrom - 1;
    check(isCaughtUp, 'I20: a voter holds everything before its epoch', nameMessage(message));
  }

  /** Sends a message. */
  #release({ to, message }: Held): void {
    const { epoch } = message;
    const promisedBefore = this.#promisedBefore.get(epoch) ?? ZERO_BALLOT;
    checkTruth(message, diskOf(this.#machine.disk, epoch), promisedBefore);
    this.#checkCaughtUp(message);
    if (message.type === 'prepare' && !this.#hasPrepared) {
      this.#hasPrepared = true;
      this.#events.push({ type: 'prepared', epoch, ballot: message.ballot });
    }
    if (message.type === 'accept') {
      const { slot, ballot, command } = message;
      this.#events.push({ type: 'proposed', epoch, slot, ballot, command });
    }
    if ('chosenUpTo' in message) {
      this.#events.push({ type: 'announced', epoch, upTo: message.chosenUpTo });
    }
    if (message.type === 'epochEnded') {
      this.#events.push({ type: 'announced', epoch: epoch + 1, upTo: message.slot });
    }
    const isOwn = to === this.#machine.core.self;
    if (isOwn && this.#scope.reductions.selfAtOnce) this.#own.push(message);
    else if (message.type !== 'heartbeat' || this.#deliversHeartbeats) {
      this.#sent.push({ to, message });
    }
  }
}

function promisesOf({ epochs }: Disk): ReadonlyMap<Epoch, Ballot> {
  return new Map([...epochs].map(([epoch, { promised }]) => [epoch, promised]));
}

/**
 * I6: what a message says is durable when it is sent. I7: what a promise reports is on disk, and no
 * vote is sent for a ballot below a promise that may have been sent earlier.
 */
function checkTruth(message: Message, disk: Readonly<EpochDisk>, promisedBefore: Ballot): void {
  const { type } = message;
  const text = nameMessage(message);
  if (type === 'prepare' || type === 'promise' || type === 'accept' || type === 'accepted') {
    check(isAtLeast(disk.promised, message.ballot), 'I6: durable before it is sent', text);
  }
  if (type === 'accepted') {
    const entry = disk.accepted.get(message.slot);
    const isHeld = entry !== undefined && isAtLeast(entry.ballot, message.ballot);
    check(isHeld, 'I6: durable before it is sent', text);
    check(isAtLeast(message.ballot, promisedBefore), 'I7: no vote below a promise', text);
  }
  if (type !== 'promise') return;
  for (const { slot, ballot, command } of message.accepted) {
    const entry = disk.accepted.get(slot);
    const isTrue =
      entry !== undefined &&
      (isHigher(entry.ballot, ballot) ||
        (isSame(entry.ballot, ballot) && isSameCommand(entry.command, command)));
    check(isTrue, 'I7: a promise reports what is on the disk', text);
  }
}
