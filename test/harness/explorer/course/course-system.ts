/**
 * Single-decree Paxos as a text states it (wording.ts), with three acceptors, three ballots and two
 * values. It shares no code with src/paxos, which may do more than the text says.
 *
 * A message that was sent can arrive at any time, any number of times, or never. Every `prepare`
 * counts as sent, and each proposer may want either value.
 */
import { unreachable } from '../../../../src/runtime/assert.ts';
import type { Decoder, Encoder } from '../encoding.ts';
import type { Property, System } from '../system.ts';
import type { Clause } from './wording.ts';

const ACCEPTORS = [0, 1, 2];
const BALLOTS = [1, 2, 3];
const VALUES = ['bird', 'cat'];
const MAJORITY = 2;

/** A ballot with a value, as one number that orders proposals by their ballot. */
type Proposal = number;
const NO_VOTE: Proposal = 0;
const PROPOSALS = BALLOTS.flatMap((ballot) => VALUES.map((_, value) => proposalOf(ballot, value)));
const REPORTS = [NO_VOTE, ...PROPOSALS];

/** A set of proposals, with one bit for each. */
type Proposals = number;

interface Acceptor {
  readonly promised: number;
  /** The vote that it reports. */
  readonly vote: Proposal;
  /** All votes that it ever gave. They decide what is chosen. */
  readonly votes: Proposals;
  /** What its promises have reported, for each ballot that can still use them. */
  readonly reports: readonly Proposals[];
}

export interface State {
  readonly acceptors: readonly Acceptor[];
  /** The `accept` messages that were sent. */
  readonly proposed: Proposals;
}

interface Heard {
  readonly from: number;
  readonly vote: Proposal;
}

export type Action =
  | { readonly type: 'promise'; readonly acceptor: number; readonly ballot: number }
  | { readonly type: 'propose'; readonly proposal: Proposal; readonly heard: readonly Heard[] }
  | { readonly type: 'accept'; readonly acceptor: number; readonly proposal: Proposal }
  | { readonly type: 'forget'; readonly acceptor: number };

export class CourseSystem implements System<State, Action> {
  readonly name = 'the rules of the course';
  readonly #clauses: ReadonlySet<Clause>;

  readonly invariants: readonly Property<State>[] = [
    {
      name: 'only one value is chosen',
      holds: (state) => new Set(this.#chosen(state).map(valueOf)).size <= 1,
    },
  ];

  readonly reachable: readonly Property<State>[] = [
    ...VALUES.map((name, value) => ({
      name: `'${name}' is chosen`,
      holds: (state: State) => this.#chosen(state).some((one) => valueOf(one) === value),
    })),
    {
      name: 'every ballot chooses',
      holds: (state) => this.#chosen(state).length === BALLOTS.length,
    },
    {
      name: 'a value is chosen although another one has a vote',
      holds: (state) =>
        this.#chosen(state).some((chosen) =>
          state.acceptors.some(({ vote }) => vote !== NO_VOTE && valueOf(vote) !== valueOf(chosen)),
        ),
    },
  ];

  constructor(clauses: ReadonlySet<Clause>) {
    this.#clauses = clauses;
  }

  initialStates(): readonly State[] {
    const acceptor = { promised: 0, vote: NO_VOTE, votes: 0, reports: BALLOTS.map(() => 0) };
    return [{ acceptors: ACCEPTORS.map(() => acceptor), proposed: 0 }];
  }

  actions(state: State): readonly Action[] {
    const proposed = PROPOSALS.filter((one) => has(state.proposed, one));
    const actions = BALLOTS.flatMap((ballot) => this.#proposals(state, ballot));
    for (const [acceptor, { promised }] of state.acceptors.entries()) {
      const lowest = this.#clauses.has('keepsPromise') ? promised : 0;
      for (const ballot of BALLOTS) {
        if (ballot >= lowest) actions.push({ type: 'promise', acceptor, ballot });
      }
      for (const proposal of proposed) {
        if (ballotOf(proposal) >= lowest) actions.push({ type: 'accept', acceptor, proposal });
      }
      if (!this.#clauses.has('remembers')) actions.push({ type: 'forget', acceptor });
    }
    return actions;
  }

  next(state: State, action: Action): State {
    if (action.type !== 'propose') {
      const acceptors = state.acceptors.map((one, at) =>
        at === action.acceptor ? this.#nextAcceptor(state, one, action) : one,
      );
      return { ...state, acceptors };
    }
    const after = { ...state, proposed: plus(state.proposed, action.proposal) };
    const acceptors = state.acceptors.map((one) => ({
      ...one,
      reports: one.reports.map((set, at) => (this.#mayPropose(after, at + 1) ? set : 0)),
    }));
    return { ...after, acceptors };
  }

  encode({ acceptors, proposed }: State, into: Encoder): void {
    for (const { promised, reports, vote, votes } of acceptors) {
      for (const number of [promised, vote, votes, ...reports]) into.number(number);
    }
    into.number(proposed);
  }

  decode(from: Decoder): State {
    const acceptors = ACCEPTORS.map(() => ({
      promised: from.number(),
      vote: from.number(),
      votes: from.number(),
      reports: BALLOTS.map(() => from.number()),
    }));
    return { acceptors, proposed: from.number() };
  }

  describe(action: Action, before: State, after: State | undefined): string {
    switch (action.type) {
      case 'promise':
        return `${acceptorName(action.acceptor)} promises ${action.ballot}`;
      case 'propose': {
        const { heard, proposal } = action;
        const reports = heard.map(
          ({ from, vote }) => `${acceptorName(from)} reports ${textOf(vote)}`,
        );
        return `ballot ${ballotOf(proposal)} proposes ${textOf(proposal)}: ${reports.join(', ')}`;
      }
      case 'accept': {
        const isChosen = this.#chosen(after ?? before).length > this.#chosen(before).length;
        const text = `${acceptorName(action.acceptor)} accepts ${textOf(action.proposal)}`;
        return isChosen ? `${text} -- CHOSEN` : text;
      }
      case 'forget':
        return `${acceptorName(action.acceptor)} forgets everything`;
      default:
        return unreachable(action);
    }
  }

  #nextAcceptor(
    state: State,
    one: Acceptor,
    action: Exclude<Action, { type: 'propose' }>,
  ): Acceptor {
    switch (action.type) {
      case 'promise': {
        const { ballot } = action;
        const isHeard = this.#mayPropose(state, ballot);
        const reports = one.reports.map((set, at) =>
          isHeard && at + 1 === ballot ? plus(set, one.vote) : set,
        );
        return { ...one, promised: Math.max(one.promised, ballot), reports };
      }
      case 'accept': {
        const { proposal } = action;
        const bound = this.#clauses.has('voteBinds') ? ballotOf(proposal) : 0;
        const vote = this.#clauses.has('reportsHighest') ? Math.max(one.vote, proposal) : proposal;
        const promised = Math.max(one.promised, bound);
        return { ...one, promised, vote, votes: plus(one.votes, proposal) };
      }
      case 'forget':
        return { ...one, promised: 0, vote: NO_VOTE };
      default:
        return unreachable(action);
    }
  }

  #mayPropose({ proposed }: State, ballot: number): boolean {
    const isUsed = VALUES.some((_, value) => has(proposed, proposalOf(ballot, value)));
    return !isUsed || !this.#clauses.has('oneValue');
  }

  /** One action for each value that some set of promises allows. */
  #proposals(state: State, ballot: number): Action[] {
    if (!this.#mayPropose(state, ballot)) return [];
    let sets: readonly (readonly Heard[])[] = [[]];
    for (const [from, { reports }] of state.acceptors.entries()) {
      const votes = REPORTS.filter((vote) => has(reports[ballot - 1] ?? 0, vote));
      sets = [...sets, ...sets.flatMap((set) => votes.map((vote) => [...set, { from, vote }]))];
    }
    const needed = this.#clauses.has('quorumPromises') ? MAJORITY : 1;
    return VALUES.flatMap((_, value): Action[] => {
      const heard = sets.find((set) => set.length >= needed && this.#allows(set, value));
      const proposal = proposalOf(ballot, value);
      return heard === undefined ? [] : [{ type: 'propose', proposal, heard }];
    });
  }

  #allows(heard: readonly Heard[], value: number): boolean {
    const votes = heard.map(({ vote }) => vote).filter((vote) => vote !== NO_VOTE);
    if (votes.length === 0) return true;
    if (this.#clauses.has('takesHighest')) return valueOf(Math.max(...votes)) === value;
    return !this.#clauses.has('ownValueLast') || votes.some((vote) => valueOf(vote) === value);
  }

  #chosen({ acceptors }: State): readonly Proposal[] {
    const needed = this.#clauses.has('quorumChooses') ? MAJORITY : 1;
    return PROPOSALS.filter(
      (one) => acceptors.filter(({ votes }) => has(votes, one)).length >= needed,
    );
  }
}

function proposalOf(ballot: number, value: number): Proposal {
  return ballot * VALUES.length + value;
}

function ballotOf(proposal: Proposal): number {
  return Math.floor(proposal / VALUES.length);
}

function valueOf(proposal: Proposal): number {
  return proposal % VALUES.length;
}

function has(set: Proposals, proposal: Proposal): boolean {
  return (set & (1 << proposal)) !== 0;
}

function plus(set: Proposals, proposal: Proposal): Proposals {
  return set | (1 << proposal);
}

function acceptorName(acceptor: number): string {
  return `A${acceptor + 1}`;
}

function textOf(proposal: Proposal): string {
  if (proposal === NO_VOTE) return 'no vote';
  return `(${ballotOf(proposal)},'${VALUES[valueOf(proposal)] ?? ''}')`;
}
