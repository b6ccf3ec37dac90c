/** Finds out from its effects why a replica did what it did. */
import type { Role } from '../../paxos/core-state.ts';
import type { Effect, Input } from '../../paxos/effects.ts';
import type { Reason } from './why.ts';

/** `before`: the role in which the replica received the input. */
export function whyReplica(
  who: string,
  input: Input,
  effects: readonly Effect[],
  before: Role['name'],
): Reason {
  const answers = new Set(
    effects.flatMap((effect) => (effect.type === 'send' ? [effect.message.type] : [])),
  );
  const role = effects.find((effect) => effect.type === 'roleChanged');
  if (effects.some(({ type }) => type === 'chosen')) return { name: 'logExecutes', who };
  if (role?.role === 'leader') {
    const proposed = effects.filter(
      (effect) => effect.type === 'write' && effect.record.type === 'accepted',
    );
    // The last command is the leader's own `NOOP`. Those before it were inherited, or fill gaps.
    return { name: proposed.length > 1 ? 'logInherits' : 'logLeads', who };
  }
  if (role?.role === 'candidate') {
    return { name: 'logCampaigns', who, ballot: String(role.ballot.round) };
  }
  if (input.type === 'propose') {
    return { name: 'logProposes', who, value: new TextDecoder().decode(input.bytes) };
  }
  if (input.type === 'fetched') return { name: 'logFetches', who };
  if (input.type !== 'message') return { name: 'logTicks', who };
  const { message } = input;
  switch (message.type) {
    case 'prepare': {
      const name = answers.has('rejected') ? 'logRefusesPrepare' : 'logPromises';
      return { name, who, ballot: String(message.ballot.round) };
    }
    case 'accept':
      return { name: answers.has('rejected') ? 'logRefusesAccept' : 'logAccepts', who };
    case 'promise':
      return { name: before === 'candidate' ? 'logCountsPromises' : 'logIgnores', who };
    case 'accepted':
      return { name: before === 'leader' ? 'logCountsVotes' : 'logIgnores', who };
    case 'rejected':
      return { name: role === undefined ? 'logIgnores' : 'logStepsDown', who };
    case 'checkCampaign':
    case 'campaignChecked':
      return { name: 'logChecks', who };
    default:
      return { name: 'logHears', who };
  }
}
