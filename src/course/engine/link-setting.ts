/** The setting of a play in a link. */
import { backOffOf, backOffWords } from './link-back-off.ts';
import { numberOf, partOf, wordsOf } from './link-words.ts';
import type { Setting } from './play.ts';

/** Capitals, so that they differ from the letters of acts. */
const LETTERS = {
  actors: 'A',
  rounds: 'R',
  travelTicks: 'T',
  hidden: 'H',
  backOff: 'B',
  hasFullBallots: 'F',
} as const;

const MAX_ACTORS = 12;

export function encodeSetting(setting: Setting): readonly string[] {
  const { actors, backOff, hasFullBallots, hidden = [], rounds = {}, travelTicks = {} } = setting;
  const lists = [
    [LETTERS.actors, actors],
    [LETTERS.rounds, Object.entries(rounds).flat()],
    [LETTERS.travelTicks, Object.entries(travelTicks).flat()],
    [LETTERS.hidden, hidden],
    [LETTERS.backOff, backOff === undefined ? [] : backOffWords(backOff)],
  ] as const;
  return [
    ...lists
      .filter(([, words]) => words.length > 0)
      .map(([letter, words]) => partOf(letter, words)),
    ...(hasFullBallots === true ? [LETTERS.hasFullBallots] : []),
  ];
}

/** `undefined` if the parts describe no setting. */
export function decodeSetting(parts: readonly string[]): Setting | undefined {
  const listOf = (letter: string): readonly string[] =>
    wordsOf(parts.find((part) => part.startsWith(letter)) ?? letter);
  const actors = listOf(LETTERS.actors);
  const rounds = numbersOf(listOf(LETTERS.rounds));
  const travelTicks = numbersOf(listOf(LETTERS.travelTicks));
  const backOffWordsHere = listOf(LETTERS.backOff);
  const backOff = backOffOf(backOffWordsHere);
  if (!isCompany(actors) || rounds === undefined || travelTicks === undefined) return undefined;
  if (backOff === undefined && backOffWordsHere.length > 0) return undefined;
  const hidden = listOf(LETTERS.hidden);
  return {
    actors,
    ...(Object.keys(rounds).length > 0 && { rounds }),
    ...(Object.keys(travelTicks).length > 0 && { travelTicks }),
    ...(hidden.length > 0 && { hidden }),
    ...(backOff && { backOff }),
    ...(parts.includes(LETTERS.hasFullBallots) && { hasFullBallots: true }),
  };
}

/** Replicas of a log, or the three roles of a single value. */
function isCompany(actors: readonly string[]): boolean {
  const isKnown = [/^R[1-9]$/, /^[PAL][1-9]$/].some((name) =>
    actors.every((one) => name.test(one)),
  );
  const isUnique = new Set(actors).size === actors.length;
  return isKnown && isUnique && actors.length > 0 && actors.length <= MAX_ACTORS;
}

/** `P1-4-P2-5`: a number for each name. */
function numbersOf(words: readonly string[]): Readonly<Record<string, number>> | undefined {
  const numbers = new Map<string, number>();
  for (let at = 0; at < words.length; at += 2) {
    const number = numberOf(words[at + 1]);
    if (number === undefined) return undefined;
    numbers.set(words[at] ?? '', number);
  }
  return Object.fromEntries(numbers);
}
