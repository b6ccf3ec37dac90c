/**
 * Runs one role of one instance: executes the effects of its state machine, holds messages back
 * until the records they depend on are durable, and provides the timer.
 */
import { join } from 'node:path';
import { newAcceptor, stepAcceptor } from '../../../src/paxos/single-decree/acceptor.ts';
import type { Learned, Preempted, Send, Write } from '../../../src/paxos/single-decree/effects.ts';
import { newLearner, stepLearner } from '../../../src/paxos/single-decree/learner.ts';
import type {
  Message,
  Party,
  ToAcceptor,
  Value,
} from '../../../src/paxos/single-decree/messages.ts';
import { newProposer, stepProposer } from '../../../src/paxos/single-decree/proposer.ts';
import { acceptorRecord, proposerRecord, type Casting } from './messages.ts';
import { readRecord, RecordFile } from './record-file.ts';

type Effect = Write<object> | Send<Message> | Learned | Preempted;

/** What a runner needs from its process. */
export interface RoleContext {
  readonly send: (to: Party, message: Message) => void;
  readonly learned: (value: Value) => void;
  readonly failed: (error: unknown) => void;
  readonly random: (low: number, high: number) => number;
}

/** The state machine of any role, behind a common interface. */
interface Machine {
  readonly message: (from: Party, message: Message) => readonly Effect[];
  readonly propose: (value: Value) => readonly Effect[];
  /**
   * Sends messages again that may have been lost. `undefined` for a role that waits for nothing.
   */
  readonly timer: (() => readonly Effect[]) | undefined;
}

const MIN_TIMER_MS = 20;
const MAX_TIMER_MS = 120;
/**
 * Each timer is longer than the last. Otherwise, on a slow machine, repeated messages come faster
 * than they are answered, and proposers preempt each other for ever.
 */
const BACKOFF_STEP = 0.3;
/** After this many timers without an answer, the proposer gives up its ballot. */
const PATIENCE = 4;

export class RoleRunner {
  readonly #machine: Machine;
  readonly #file: RecordFile<object>;
  readonly #context: RoleContext;
  #held: Send<Message>[] = [];
  #durable = 0;
  #timer: NodeJS.Timeout | undefined;
  #backoff = 1;
  #isDone = false;

  constructor(casting: Casting, instance: number, context: RoleContext) {
    const { role, id } = casting.party;
    const path = join(casting.directory, `${role}-${id}-instance-${instance}.json`);
    this.#machine = machineOf(casting, readRecord(path));
    this.#file = new RecordFile(path, (write) => this.#release(write), context.failed);
    this.#context = context;
  }

  onMessage(from: Party, message: Message): void {
    this.#execute(this.#machine.message(from, message));
  }

  propose(value: Value): void {
    this.#execute(this.#machine.propose(value));
    this.watch();
  }

  /** Starts the timer that makes up for lost messages, until the value is learned. */
  watch(): void {
    const { timer } = this.#machine;
    if (timer === undefined || this.#isDone || this.#timer !== undefined) return;
    // Random, because two proposers with the same fixed delay could preempt each other forever.
    this.#timer = setTimeout(
      () => {
        this.#timer = undefined;
        this.#backoff += BACKOFF_STEP;
        this.#execute(timer());
        this.watch();
      },
      this.#backoff * this.#context.random(MIN_TIMER_MS, MAX_TIMER_MS),
    );
  }

  #execute(effects: readonly Effect[]): void {
    for (const effect of effects) {
      if (effect.type === 'write') this.#file.save(effect.write, effect.record);
      else if (effect.type === 'send') this.#send(effect);
      else if (effect.type === 'learned') this.#learn(effect.value);
    }
  }

  #send(send: Send<Message>): void {
    if (send.after <= this.#durable) this.#context.send(send.to, send.message);
    else this.#held.push(send);
  }

  #release(write: number): void {
    this.#durable = write;
    const ready = this.#held.filter((send) => send.after <= write);
    this.#held = this.#held.filter((send) => send.after > write);
    for (const send of ready) this.#context.send(send.to, send.message);
  }

  #learn(value: Value): void {
    this.#isDone = true;
    clearTimeout(this.#timer);
    this.#context.learned(value);
  }
}

function machineOf(casting: Casting, record: string | undefined): Machine {
  const { party, acceptors } = casting;
  if (party.role === 'acceptor') return acceptorOf(casting, record);
  return party.role === 'proposer'
    ? proposerOf(party.id, acceptors, record)
    : learnerOf(party.id, acceptors);
}

function acceptorOf({ party, learners }: Casting, record: string | undefined): Machine {
  const known = record === undefined ? undefined : acceptorRecord.parse(JSON.parse(record));
  const acceptor = newAcceptor(party.id, learners, known);
  return {
    message: (from, message) =>
      isToAcceptor(message) ? stepAcceptor(acceptor, { type: 'message', from, message }) : [],
    propose: () => [],
    timer: undefined,
  };
}

function proposerOf(id: number, acceptors: readonly number[], record: string | undefined): Machine {
  const known = record === undefined ? undefined : proposerRecord.parse(JSON.parse(record));
  const proposer = newProposer(id, acceptors, known);
  let timers = 0;
  return {
    message: (from, message) =>
      isToAcceptor(message) ? [] : stepProposer(proposer, { type: 'message', from, message }),
    propose: (value) => stepProposer(proposer, { type: 'propose', value }),
    timer: () => {
      if (proposer.value === undefined) return [];
      timers += 1;
      if (timers < PATIENCE && proposer.attempt.phase !== 'preempted')
        return stepProposer(proposer, { type: 'retransmit' });
      timers = 0;
      return stepProposer(proposer, { type: 'campaign' });
    },
  };
}

function learnerOf(id: number, acceptors: readonly number[]): Machine {
  const learner = newLearner(id, acceptors);
  return {
    message: (from, message) =>
      message.type === 'accepted' ? stepLearner(learner, { type: 'message', from, message }) : [],
    propose: () => [],
    timer: () => stepLearner(learner, { type: 'ask' }),
  };
}

function isToAcceptor(message: Message): message is ToAcceptor {
  return message.type === 'prepare' || message.type === 'accept' || message.type === 'ask';
}
