/** Adapts `src/paxos` to provide the Paxos roles that the user does not implement in a lab. */
import type { Ballot } from '../../paxos/ballot.ts';
import { newAcceptor, stepAcceptor } from '../../paxos/single-decree/acceptor.ts';
import type { ToAcceptor } from '../../paxos/single-decree/messages.ts';
import { newProposer, stepProposer } from '../../paxos/single-decree/proposer.ts';
import type { Acceptor, Context, Proposer } from './roles.ts';

/** The id shared by all proposers. Ballots stay unique, since no two proposers share a round. */
const ID = 1;

function ballotOf(round: number): Ballot {
  return { round, leader: ID };
}

export function realAcceptor({ name }: Context): Acceptor {
  const acceptor = newAcceptor(ID, []);
  const answerTo = (message: ToAcceptor) => {
    const from = { role: 'proposer', id: ID } as const;
    const effects = stepAcceptor(acceptor, { type: 'message', from, message });
    return effects.find((effect) => effect.type === 'send')?.message;
  };
  return {
    onPrepare(ballot) {
      const answer = answerTo({ type: 'prepare', ballot: ballotOf(ballot) });
      if (answer?.type !== 'promise') return undefined;
      const vote = answer.accepted;
      return { from: name, ballot, accepted: vote && { ...vote, ballot: vote.ballot.round } };
    },
    onAccept({ ballot, value }) {
      return answerTo({ type: 'accept', ballot: ballotOf(ballot), value })?.type === 'accepted';
    },
  };
}

export function realProposer({ acceptors }: Context, value: string): Proposer {
  const ids = Array.from({ length: acceptors }, (_, index) => index + 1);
  let proposer = newProposer(ID, ids);
  return {
    start(ballot) {
      proposer = newProposer(ID, ids, { round: ballot - 1 });
      stepProposer(proposer, { type: 'propose', value });
    },
    onPromise({ accepted, ballot, from }) {
      // Ignore a promise for an outdated prepare. The user's acceptor may send one, but Synod's
      // proposer does not expect it.
      if (accepted !== undefined && accepted.ballot >= ballot) return undefined;
      const report = accepted && { accepted: { ...accepted, ballot: ballotOf(accepted.ballot) } };
      const effects = stepProposer(proposer, {
        type: 'message',
        from: { role: 'acceptor', id: Number(from.slice(1)) },
        message: { type: 'promise', ballot: ballotOf(ballot), ...report },
      });
      const sent = effects.find((effect) => effect.type === 'send')?.message;
      return sent?.type === 'accept' ? { ballot, value: sent.value } : undefined;
    },
  };
}
