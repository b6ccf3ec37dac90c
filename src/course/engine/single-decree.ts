/** Simulated single-decree Paxos: proposers (P1...), acceptors (A1...) and learners (L1...). */
import { assert, unreachable } from '../../runtime/assert.ts';
import { type Ballot, formatBallot, isHigher } from '../../paxos/ballot.ts';
import { majorities } from '../../paxos/membership.ts';
import {
  type Acceptor,
  type AcceptorRecord,
  newAcceptor,
} from '../../paxos/single-decree/acceptor.ts';
import { type Learner, newLearner, stepLearner } from '../../paxos/single-decree/learner.ts';
import type {
  Message,
  Party,
  ToAcceptor,
  ToLearner,
  ToProposer,
} from '../../paxos/single-decree/messages.ts';
import {
  newProposer,
  type Proposer,
  type ProposerRecord,
  stepProposer,
} from '../../paxos/single-decree/proposer.ts';
import { tellAcceptor, tellLearner, tellProposer, whyBroken } from './rule-breaking.ts';
import type { Actor, Row, Rule, Scene, Setting } from './run.ts';
import type { Choice, Order, Processes, Reaction, Verb } from './processes.ts';
import { acceptorRows, learnerRows, proposerRows, type Shown } from './single-decree-rows.ts';
import { type Effect, whyAcceptor, whyLearner, whyProposer } from './why-single-decree.ts';
import { Votes } from './votes.ts';
import type { Reason } from './why.ts';
import type { Words } from './words.ts';

export class SingleDecree implements Processes<Message> {
  readonly actors: readonly Actor[];
  readonly #acceptorIds: readonly number[];
  readonly #learnerIds: readonly number[];
  readonly #words: Words;
  readonly #shown: Shown;
  readonly #proposers = new Map<string, Proposer>();
  readonly #acceptors = new Map<string, Acceptor>();
  readonly #learners = new Map<string, Learner>();
  /** The simulated disks of proposers and acceptors. Learners persist nothing. */
  readonly #rounds = new Map<string, ProposerRecord>();
  readonly #usedBallots = new Map<string, Ballot>();
  readonly #records = new Map<string, AcceptorRecord>();
  readonly #votes = new Votes();
  /** Maps each round number to the first proposer that used it. */
  readonly #owners = new Map<number, string>();
  #broken: ReadonlySet<Rule> = new Set();
  #sharesRound = false;

  constructor({ actors, hasFullBallots, rounds }: Setting, words: Words) {
    this.actors = actors.map((name) => ({ name, role: partyOf(name).role }));
    this.#words = words;
    const ballot = (one: Ballot): string =>
      hasFullBallots === true ? formatBallot(one) : String(one.round);
    this.#shown = { ballot, vote: (vote) => `(${ballot(vote.ballot)},'${vote.value}')` };
    this.#acceptorIds = actors.filter((name) => name.startsWith('A')).map(idOf);
    this.#learnerIds = actors.filter((name) => name.startsWith('L')).map(idOf);
    for (const name of actors) {
      this.#rounds.set(name, { round: rounds?.[name] ?? 0 });
      this.#start(name);
    }
  }

  get sharesRound(): boolean {
    return this.#sharesRound;
  }

  setBroken(broken: ReadonlySet<Rule>): void {
    this.#broken = broken;
  }

  verbsOf(name: string): readonly Verb[] {
    const learner = this.#learners.get(name);
    if (learner !== undefined) return learner.learned === undefined ? ['ask'] : [];
    const proposer = this.#proposers.get(name);
    if (proposer === undefined || proposer.attempt.phase === 'done') return [];
    if (proposer.value === undefined) return ['propose'];
    const { phase } = proposer.attempt;
    const isWaiting = phase === 'preparing' || phase === 'accepting';
    return isWaiting ? ['campaign', 'retransmit'] : ['campaign'];
  }

  action(name: string, { to, value, verb }: Order): Reaction<Message> {
    const learner = this.#learners.get(name);
    if (learner !== undefined) {
      const asked = stepLearner(learner, { type: 'ask' });
      return this.#react(name, asked, { name: 'learnerAsks', who: name });
    }
    const proposer = this.#proposerOf(name);
    if (verb === 'retransmit') {
      const repeated = stepProposer(proposer, { type: 'retransmit' });
      return this.#react(name, repeated, { name: 'repeats', who: name });
    }
    const contacts = to.length === 0 ? {} : { to: to.map(idOf) };
    const effects =
      verb === 'propose' && value !== undefined
        ? stepProposer(proposer, { type: 'propose', value, ...contacts })
        : stepProposer(proposer, { type: 'campaign', ...contacts });
    const { id: leader, round } = proposer;
    if ((this.#owners.get(round) ?? name) !== name) this.#sharesRound = true;
    this.#owners.set(round, name);
    const ballot = this.#shown.ballot({ round, leader });
    return this.#react(name, effects, { name: 'campaigns', who: name, ballot });
  }

  receive(name: string, sender: string, message: Message): Reaction<Message> {
    const from = partyOf(sender);
    switch (message.type) {
      case 'prepare':
      case 'accept':
      case 'ask':
        return this.#tellAcceptor(name, from, message);
      case 'accepted':
        return this.#learners.has(name)
          ? this.#tellLearner(name, from, message)
          : this.#tellProposer(name, from, message);
      case 'promise':
      case 'rejected':
        return this.#tellProposer(name, from, message);
      default:
        return unreachable(message);
    }
  }

  crash(name: string): void {
    this.#start(name);
  }

  restart(name: string): Reaction<Message> {
    return { sends: [], facts: [], why: { name: 'restarts', who: name } };
  }

  wipe(name: string): void {
    this.#records.delete(name);
    this.#rounds.delete(name);
    this.#usedBallots.delete(name);
    this.#start(name);
  }

  show(message: Message): string {
    const { ballot, vote } = this.#shown;
    switch (message.type) {
      case 'prepare':
        return `prepare(${ballot(message.ballot)})`;
      case 'promise': {
        const { accepted } = message;
        const before = accepted === undefined ? '' : `, accepted ${vote(accepted)}`;
        return `promise(${ballot(message.ballot)}${before})`;
      }
      case 'accept':
      case 'accepted':
        return `${message.type}${vote(message)}`;
      case 'rejected':
        return `rejected(${ballot(message.ballot)}, promised ${ballot(message.promised)})`;
      case 'ask':
        return 'ask';
      default:
        return unreachable(message);
    }
  }

  rowsOf(name: string): readonly Omit<Row, 'isNew'>[] {
    const acceptor = this.#acceptors.get(name);
    if (acceptor !== undefined) {
      const isDurable = !this.#broken.has('remember');
      return acceptorRows(acceptor.record, isDurable, this.#words, this.#shown);
    }
    const learner = this.#learners.get(name);
    if (learner !== undefined) return learnerRows(learner, this.#words, this.#shown);
    return proposerRows(
      this.#proposerOf(name),
      this.#usedBallots.get(name),
      this.#words,
      this.#shown,
    );
  }

  log(): Scene['log'] {
    return [];
  }

  states(): unknown {
    return [this.#proposers, this.#acceptors, this.#learners];
  }

  values(): ReturnType<Processes<Message>['values']> {
    return {
      proposed: [...this.#proposers].flatMap(([name, { value }]) =>
        value === undefined ? [] : [[name, value] as const],
      ),
      learned: [...this.#learners].flatMap(([name, { learned }]) =>
        learned === undefined ? [] : [[name, learned.value] as const],
      ),
    };
  }

  /** Starts a process from the state saved on its simulated disk. */
  #start(name: string): void {
    const { id, role } = partyOf(name);
    if (role === 'proposer') {
      this.#proposers.set(name, newProposer(id, this.#acceptorIds, this.#rounds.get(name)));
    } else if (role === 'acceptor') {
      this.#acceptors.set(name, newAcceptor(id, this.#learnerIds, this.#records.get(name)));
    } else this.#learners.set(name, newLearner(id, this.#acceptorIds));
  }

  #tellAcceptor(who: string, from: Party, message: ToAcceptor): Reaction<Message> {
    const acceptor = this.#acceptors.get(who);
    assert(acceptor !== undefined, `${who} is an acceptor`);
    const { promised } = acceptor.record;
    const effects = tellAcceptor(this.#broken, acceptor, { type: 'message', from, message });
    const why = whyAcceptor(this.#step(who, message, effects));
    const isBelow =
      why.name === 'accepts' && isHigher(promised, acceptor.record.accepted?.ballot ?? promised);
    return this.#react(
      who,
      effects,
      isBelow
        ? { ...why, name: 'acceptsBelowPromise', promised: this.#shown.ballot(promised) }
        : why,
    );
  }

  #tellProposer(who: string, from: Party, message: ToProposer): Reaction<Message> {
    const before = this.#proposerOf(who);
    const { attempt } = before;
    const { effects, proposer } = tellProposer(this.#broken, before, from, message);
    this.#proposers.set(who, proposer);
    const why = whyProposer(this.#step(who, message, effects), attempt, proposer);
    return this.#react(who, effects, why);
  }

  #tellLearner(who: string, from: Party, message: ToLearner): Reaction<Message> {
    const before = this.#learners.get(who);
    assert(before !== undefined, `${who} is a learner`);
    const { effects, learner } = tellLearner(this.#broken, before, from, message);
    this.#learners.set(who, learner);
    return this.#react(who, effects, whyLearner(this.#step(who, message, effects), learner));
  }

  #step<Incoming>(who: string, message: Incoming, effects: readonly Effect[]) {
    const showBallot = this.#shown.ballot;
    return { who, message, effects, quorum: this.#quorum(), showBallot };
  }

  #proposerOf(name: string): Proposer {
    const proposer = this.#proposers.get(name);
    assert(proposer !== undefined, `${name} is a proposer`);
    return proposer;
  }

  #quorum(): number {
    return this.#broken.has('majority') ? 1 : majorities(this.#acceptors.size).phase2;
  }

  /** Converts a step's effects to a `Reaction`. Simulated disk writes are durable immediately. */
  #react(name: string, effects: readonly Effect[], why: Reason): Reaction<Message> {
    const facts: string[] = [];
    const sends: { to: string; message: Message }[] = [];
    for (const effect of effects) {
      if (effect.type === 'send') sends.push({ to: partyName(effect.to), message: effect.message });
      const fact = this.#fact(name, effect);
      if (fact !== undefined && !facts.includes(fact)) facts.push(fact);
    }
    const isWrite = effects.some(({ type }) => type === 'write');
    const rejected = sends
      .map(({ message }) => message)
      .find((message) => message.type === 'rejected');
    return {
      sends,
      facts,
      why: whyBroken(this.#broken, why),
      chosen: isWrite ? this.#write(name) : undefined,
      learned: effects.flatMap((effect) => (effect.type === 'learned' ? [effect.value] : []))[0],
      refusal: rejected && this.#words.hasPromised(this.#shown.ballot(rejected.promised)),
      isPreempted: effects.some(({ type }) => type === 'preempted'),
    };
  }

  #fact(name: string, effect: Effect): string | undefined {
    const words = this.#words;
    const { ballot, vote } = this.#shown;
    if (effect.type === 'learned') return words.learns(name, effect.value);
    if (effect.type === 'preempted') return words.givesUp(name, ballot(effect.ballot));
    if (effect.type === 'write') {
      const record = this.#acceptors.get(name)?.record;
      if (record === undefined) return undefined;
      const { accepted, promised } = record;
      return words.record(name, ballot(promised), accepted && vote(accepted));
    }
    if (effect.message.type === 'rejected') return words.refuses(name);
    if (effect.message.type !== 'accept') return undefined;
    const own = this.#proposers.get(name)?.value ?? '';
    const { value } = effect.message;
    if (this.#broken.has('inherit')) return words.insists(name, value);
    return value === own ? words.isFree(name, value) : words.mustPropose(name, value, own);
  }

  /** Persists a process's state. Returns the newly chosen value if its vote completed a quorum. */
  #write(name: string): Choice | undefined {
    const acceptor = this.#acceptors.get(name);
    if (acceptor === undefined) {
      const { id: leader, round } = this.#proposerOf(name);
      this.#rounds.set(name, { round });
      this.#usedBallots.set(name, { round, leader });
      return undefined;
    }
    const { record } = acceptor;
    if (!this.#broken.has('remember')) this.#records.set(name, record);
    if (record.accepted === undefined) return undefined;
    const { ballot, value } = record.accepted;
    return this.#votes.add({ voter: name, ballot: formatBallot(ballot), value }, this.#quorum());
  }
}

const LETTERS = { proposer: 'P', acceptor: 'A', learner: 'L' } as const;

function partyName({ id, role }: Party): string {
  return `${LETTERS[role]}${id}`;
}

function partyOf(name: string): Party {
  const roles = ['proposer', 'acceptor', 'learner'] as const;
  const role = roles.find((candidate) => name.startsWith(LETTERS[candidate]));
  assert(role !== undefined, `${name} has no role`);
  return { role, id: idOf(name) };
}

function idOf(name: string): number {
  return Number(name.slice(1));
}
