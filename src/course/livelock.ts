/** Recognizes a livelock in the events of a run, with one value or with a log (PMS 2.4). */
import { majorities } from '../paxos/membership.ts';
import type { Scene } from './engine/run.ts';

/** To overtake a proposer that overtook you is an ordinary retry. A second time makes a pattern. */
const LIVELOCK_COMEBACKS = 2;

/**
 * The proposers that keep taking a majority's promises from each other, with nothing chosen in
 * between. Empty if there is no livelock.
 */
export function rivalsIn({ actors, moments }: Pick<Scene, 'actors' | 'moments'>): string[] {
  const replicas = actors.filter(({ role }) => role === 'replica').length;
  const acceptors = actors.filter(({ role }) => role === 'acceptor').length;
  const lastChoice = moments.findLastIndex(({ chosen }) => chosen !== undefined);
  if (replicas === 0 && lastChoice >= 0) return [];
  const quorum = majorities(replicas + acceptors).phase1;
  const promises = new Map<string, Set<string>>();
  let winners: string[] = [];
  for (const { becomes, from = '', kind, text, to = '' } of moments.slice(lastChoice + 1)) {
    // To replace a proposer that has stopped is no rivalry.
    if (becomes === 'down' || becomes === 'paused') winners = winners.filter((who) => who !== from);
    if (kind !== 'arrives' || !text.startsWith('prepare(')) continue;
    const ballot = `${from} ${text}`;
    // A replica promises its own ballot without a message.
    const promisers = promises.get(ballot) ?? new Set(replicas > 0 ? [from] : []);
    if (promisers.has(to)) continue;
    promises.set(ballot, promisers.add(to));
    if (promisers.size === quorum) winners.push(from);
  }
  const turns = winners.filter((who, index) => who !== winners[index - 1]);
  const rivals = [...new Set(turns)].toSorted();
  return turns.length - rivals.length < LIVELOCK_COMEBACKS ? [] : rivals;
}
