/** A back-off in a link: `never`, `leader-P1`, or `1-16-7` for a random delay with its seed. */
import { numberOf } from './link-words.ts';
import type { BackOff } from './play.ts';

export function backOffWords(backOff: BackOff): readonly (string | number)[] {
  if (backOff.how === 'never') return ['never'];
  if (backOff.how === 'leader') return ['leader', backOff.leader];
  return [backOff.low, backOff.high, backOff.seed];
}

export function backOffOf(words: readonly string[]): BackOff | undefined {
  const [first, second] = words;
  if (first === 'never') return { how: 'never' };
  if (first === 'leader')
    return second === undefined ? undefined : { how: 'leader', leader: second };
  const [low, high, seed] = [0, 1, 2].map((index) => numberOf(words[index]));
  if (low === undefined || high === undefined || seed === undefined) return undefined;
  return low > high ? undefined : { how: 'random', low, high, seed };
}
