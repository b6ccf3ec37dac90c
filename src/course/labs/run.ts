/**
 * One Paxos run in a lab. The user's class implements every process of one role, and the run is
 * driven by a list of commands called moves:
 *
 *   start 4 P1       P1 begins ballot 4
 *   restart A2       A2 crashes and starts again
 *   prepare 4 A2     this message to or from A2 arrives; likewise promise, accept and accepted
 *
 * A message can arrive any number of times. A move for a message that was never sent does nothing,
 * so any subsequence of a list of moves is also a valid run.
 */
import type { Role } from '../../paxos/single-decree/messages.ts';
import type { Bilingual } from '../labs.ts';
import { CheckedAcceptor } from './checked-acceptor.ts';
import { CheckedLearner } from './checked-learner.ts';
import { CheckedProposer } from './checked-proposer.ts';
import { type Compiled, instantiate, type Mistake } from './reader-code.ts';
import { realAcceptor, realProposer } from './real-roles.ts';
import {
  type Acceptor,
  type Context,
  type Learner,
  type PromiseMessage,
  type Proposer,
  type Vote,
  voteText,
} from './roles.ts';
import { Tally } from './tally.ts';

/** The value that each proposer wants to get chosen. */
export const VALUES: ReadonlyMap<string, string> = new Map([
  ['P1', 'cat'],
  ['P2', 'dog'],
  ['P3', 'bird'],
]);
const LEARNER = 'L1';
const CLASSES = { acceptor: 'Acceptor', proposer: 'Proposer', learner: 'Learner' } as const;
const MAX_PRINTED_LINES = 20;

export interface Step {
  readonly from: string;
  readonly to?: string;
  readonly text: string;
  readonly phase?: 1 | 2;
  /** The index of the step in which the message was sent. */
  readonly sentAt?: number;
  isRefused?: boolean;
  /** A description of how the receiver handled the message. */
  result?: Bilingual;
  /** All values chosen so far. Set only if this step chose a new one. */
  chosen?: readonly string[];
  /** What the user's code wrote to the console. */
  readonly printed: string[];
}

export interface Setup {
  readonly code: Compiled;
  readonly role: Role;
  readonly acceptors: number;
}

export class Run {
  readonly acceptorNames: readonly string[];
  readonly steps: Step[] = [];
  readonly moves: string[] = [];
  /** Messages not yet delivered, oldest first. Each is stored as the move that delivers it. */
  readonly underWay = new Set<string>();
  /** The first mistake that the user's code made in this run, with its 1-based step number. */
  mistake: (Mistake & { readonly step: number }) | undefined;
  readonly #setup: Setup;
  readonly #tally: Tally;
  readonly #deliveries = new Map<string, () => void>();
  readonly #acceptors = new Map<string, Acceptor>();
  readonly #proposers = new Map<string, Proposer>();
  #learner: Learner | undefined;

  constructor(setup: Setup) {
    this.#setup = setup;
    this.#tally = new Tally(setup.acceptors);
    this.acceptorNames = Array.from({ length: setup.acceptors }, (_, index) => `A${index + 1}`);
  }

  /** All messages sent so far, each given as the move that delivers it, such as `prepare 4 A2`. */
  get sent(): readonly string[] {
    return [...this.#deliveries.keys()];
  }

  /** Executes one move. Throws `CodeError` if the user's code fails. */
  make(move: string): void {
    this.moves.push(move);
    this.underWay.delete(move);
    const [verb, first = '', second = ''] = move.split(' ');
    if (verb === 'start') this.#start(second, Number(first));
    else if (verb === 'restart') this.#restart(first);
    else this.#deliveries.get(move)?.();
  }

  report(mistake: Mistake): void {
    this.mistake ??= { ...mistake, step: this.steps.length };
  }

  #start(from: string, ballot: number): void {
    const value = VALUES.get(from);
    const result = { en: `${from} wants '${value}'`, 'zh-CN': `${from} 想提议 '${value}'` };
    this.steps.push({ from, text: `start(${ballot})`, result, printed: [] });
    this.#proposer(from).start(ballot);
    for (const to of this.acceptorNames) this.#sendPrepare(from, to, ballot);
  }

  #restart(from: string): void {
    const result = { en: `${from} crashes and restarts`, 'zh-CN': `${from} 崩溃后重启` };
    this.steps.push({ from, text: 'new Acceptor(disk)', result, printed: [] });
    this.#acceptor(from).restart?.();
  }

  #sendPrepare(from: string, to: string, ballot: number): void {
    const text = `prepare(${ballot})`;
    this.#send(`prepare ${ballot} ${to}`, { from, to, text, phase: 1 }, (step) => {
      const promise = this.#acceptor(to).onPrepare(ballot);
      if (promise === undefined) return refuse(step);
      this.#sendPromise(promise, from);
      const vote = promise.accepted && voteText(promise.accepted);
      return {
        en: `${to} promises, reports ${vote ?? 'no vote'}`,
        'zh-CN': `${to} 承诺，报告${vote ? ` ${vote}` : '未投过票'}`,
      };
    });
  }

  #sendPromise(promise: PromiseMessage, to: string): void {
    const { accepted, ballot, from } = promise;
    const text = `promise(${ballot}${accepted ? `, accepted ${voteText(accepted)}` : ''})`;
    this.#send(`promise ${ballot} ${from}`, { from, to, text, phase: 1 }, () => {
      const proposal = this.#proposer(to).onPromise(promise);
      if (proposal === undefined) return undefined;
      for (const acceptor of this.acceptorNames) this.#sendAccept(to, acceptor, proposal);
      return {
        en: `${to} proposes '${proposal.value}'`,
        'zh-CN': `${to} 提议 '${proposal.value}'`,
      };
    });
  }

  #sendAccept(from: string, to: string, proposal: Vote): void {
    const text = `accept${voteText(proposal)}`;
    this.#send(`accept ${proposal.ballot} ${to}`, { from, to, text, phase: 2 }, (step) => {
      if (!this.#acceptor(to).onAccept(proposal)) return refuse(step);
      const isNew = !this.#tally.chosen.has(proposal.value);
      if (this.#tally.add(to, proposal) && isNew) step.chosen = [...this.#tally.chosen];
      if (this.#setup.role === 'learner') this.#sendAccepted(to, proposal);
      return { en: `${to} accepts`, 'zh-CN': `${to} 接受` };
    });
  }

  #sendAccepted(from: string, vote: Vote): void {
    const text = `accepted${voteText(vote)}`;
    this.#send(`accepted ${vote.ballot} ${from}`, { from, to: LEARNER, text, phase: 2 }, () => {
      this.#learner ??= new CheckedLearner(this.#contextOf(LEARNER));
      const value = this.#learner.onAccepted(from, vote);
      if (value === undefined) return undefined;
      return { en: `${LEARNER} announces '${value}'`, 'zh-CN': `${LEARNER} 宣布 '${value}'` };
    });
  }

  #send(
    move: string,
    { from, phase, text, to }: Required<Pick<Step, 'from' | 'to' | 'text' | 'phase'>>,
    receive: (step: Step) => Bilingual | undefined,
  ): void {
    if (!this.#deliveries.has(move)) this.underWay.add(move);
    const sentAt = this.steps.length - 1;
    this.#deliveries.set(move, () => {
      // Record the step before calling the user's code, which may never return.
      const step: Step = { from, to, text, phase, sentAt, printed: [] };
      this.steps.push(step);
      const result = receive(step);
      if (result !== undefined) step.result = result;
    });
  }

  #acceptor(name: string): Acceptor {
    const known = this.#acceptors.get(name);
    if (known !== undefined) return known;
    const context = this.#contextOf(name);
    const made =
      this.#setup.role === 'acceptor' ? new CheckedAcceptor(context) : realAcceptor(context);
    this.#acceptors.set(name, made);
    return made;
  }

  #proposer(name: string): Proposer {
    const known = this.#proposers.get(name);
    if (known !== undefined) return known;
    const context = this.#contextOf(name);
    const value = VALUES.get(name) ?? name;
    const made =
      this.#setup.role === 'proposer'
        ? new CheckedProposer(context, value)
        : realProposer(context, value);
    this.#proposers.set(name, made);
    return made;
  }

  #contextOf(name: string): Context {
    const { acceptors, code, role } = this.#setup;
    const print = (line: string): void => {
      const printed = this.steps.at(-1)?.printed;
      if (printed !== undefined && printed.length < MAX_PRINTED_LINES) printed.push(line);
    };
    return {
      name,
      acceptors,
      create: (...args) => instantiate(code, { name: CLASSES[role], args }, print),
      report: (text) => this.report({ text }),
    };
  }
}

function refuse(step: Step): Bilingual {
  step.isRefused = true;
  return { en: `${step.to} refuses`, 'zh-CN': `${step.to} 拒绝` };
}
