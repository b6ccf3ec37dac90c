/** Formats the state of each single-decree Paxos process as table rows. */
import type { Ballot } from '../../paxos/ballot.ts';
import type { AcceptorRecord } from '../../paxos/single-decree/acceptor.ts';
import type { Learner } from '../../paxos/single-decree/learner.ts';
import type { Vote } from '../../paxos/single-decree/messages.ts';
import type { Attempt, Proposer } from '../../paxos/single-decree/proposer.ts';
import type { Row } from './run.ts';
import type { Words } from './words.ts';

type Rows = readonly Omit<Row, 'isNew'>[];

export interface Shown {
  readonly ballot: (ballot: Ballot) => string;
  readonly vote: (vote: Vote) => string;
}

const NONE = '–';

/** Table rows for an acceptor. `isDurable` says whether it persists its state. */
export function acceptorRows(
  { accepted, promised }: AcceptorRecord,
  isDurable: boolean,
  { rows }: Words,
  shown: Shown,
): Rows {
  const vote = accepted === undefined ? NONE : shown.vote(accepted);
  return [
    { name: rows.promised, value: promised.round === 0 ? NONE : shown.ballot(promised), isDurable },
    { name: rows.accepted, value: vote, isDurable },
  ];
}

/** Table rows for a proposer. `used` is the last ballot that it persisted. */
export function proposerRows(
  proposer: Proposer,
  used: Ballot | undefined,
  words: Words,
  shown: Shown,
): Rows {
  const { attempt, value } = proposer;
  const { rows } = words;
  const ballot = used === undefined ? NONE : shown.ballot(used);
  const learned = attempt.phase === 'done' ? `'${attempt.value}'` : NONE;
  return [
    { name: rows.wants, value: value === undefined ? NONE : `'${value}'`, isDurable: false },
    { name: rows.ballot, value: ballot, isDurable: true },
    { name: rows.phase, value: words.phases[attempt.phase], isDurable: false },
    { name: rows.answers, value: answersTo(attempt, shown), isDurable: false },
    { name: rows.learned, value: learned, isDurable: false },
  ];
}

function answersTo(attempt: Attempt, shown: Shown): string {
  if (attempt.phase === 'preparing') {
    const promises = [...attempt.promises].map(([id, vote]) => {
      return vote === undefined ? `A${id}` : `A${id} ${shown.vote(vote)}`;
    });
    return promises.join(', ') || NONE;
  }
  if (attempt.phase !== 'accepting') return NONE;
  return [...attempt.voters].map((id) => `A${id}`).join(', ') || NONE;
}

export function learnerRows({ learned, tallies }: Learner, { rows }: Words, shown: Shown): Rows {
  const votes = [...tallies.values()].map(({ value, voters }) => {
    return `'${value}': ${[...voters].map((id) => `A${id}`).join(', ')}`;
  });
  return [
    { name: rows.votes, value: votes.join('; ') || NONE, isDurable: false },
    {
      name: rows.learned,
      value: learned === undefined ? NONE : shown.vote(learned),
      isDurable: false,
    },
  ];
}
