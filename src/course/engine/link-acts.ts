/** The acts of a play in a link. */
import { unreachable } from '../../paxos/assert.ts';
import { backOffOf, backOffWords } from './link-back-off.ts';
import { numberOf, partOf, wordsOf } from './link-words.ts';
import type { Act } from './play.ts';
import { RULES } from './rules.ts';

const LETTERS: Readonly<Record<Act['type'], string>> = {
  propose: 'p',
  campaign: 'c',
  deliver: 'd',
  drop: 'x',
  duplicate: 'u',
  delay: 'l',
  crash: 'k',
  restart: 's',
  wipe: 'w',
  pause: 'z',
  resume: 'y',
  retransmit: 'e',
  ask: 'q',
  tick: 't',
  wait: 'i',
  cut: 'o',
  heal: 'j',
  break: 'n',
  mend: 'm',
  backOff: 'b',
  hide: 'g',
  show: 'v',
};
const TYPES = new Map(Object.entries(LETTERS).map(([type, letter]) => [letter, type]));
/** Enough for a long story, and few enough to be played at once. */
const MAX_TICKS = 1000;

export function encodeActs(acts: readonly Act[]): readonly string[] {
  const parts: string[] = [];
  let before: Act | undefined;
  for (const act of acts) {
    const part = partOf(LETTERS[act.type], wordsIn(act));
    // Messages that are handled in the same way one after another share a letter.
    const continues = 'message' in act && act.type === before?.type;
    if (continues) parts.push(`${parts.pop() ?? ''}-${act.message}`);
    else parts.push(part);
    before = act;
  }
  return parts;
}

function wordsIn(act: Act): readonly (string | number)[] {
  switch (act.type) {
    case 'propose':
      return [act.who, act.value ?? '', ...(act.to ?? [])];
    case 'campaign':
      return [act.who, ...(act.to ?? [])];
    case 'deliver':
    case 'drop':
    case 'duplicate':
    case 'delay':
      return [act.message];
    case 'crash':
    case 'restart':
    case 'wipe':
    case 'pause':
    case 'resume':
    case 'retransmit':
    case 'ask':
      return [act.who];
    case 'tick':
      return [act.who, act.ticks ?? 1];
    case 'wait':
      return [act.ticks ?? 1];
    case 'cut':
    case 'heal':
      return [act.from, act.to];
    case 'break':
    case 'mend':
      return [act.rule];
    case 'backOff':
      return backOffWords(act.backOff);
    case 'hide':
    case 'show':
      return [act.messages];
    default:
      return unreachable(act);
  }
}

/** Skips the parts of the setting. `undefined` if a part is no act. */
export function decodeActs(parts: readonly string[]): readonly Act[] | undefined {
  const acts: Act[] = [];
  for (const part of parts) {
    if (/^[A-Z]/.test(part)) continue;
    const decoded = decodePart(TYPES.get(part.charAt(0)), wordsOf(part));
    if (decoded === undefined) return undefined;
    acts.push(...decoded);
  }
  return acts;
}

/** A part of several messages is several acts. */
function decodePart(
  type: string | undefined,
  words: readonly string[],
): readonly Act[] | undefined {
  switch (type) {
    case 'deliver':
    case 'drop':
    case 'duplicate':
    case 'delay': {
      const messages = words.map(numberOf);
      const acts = messages.flatMap((message) =>
        message === undefined ? [] : [{ type, message }],
      );
      return acts.length === messages.length ? acts : undefined;
    }
    default: {
      const act = decodeAct(type, words);
      return act === undefined ? undefined : [act];
    }
  }
}

function decodeAct(type: string | undefined, words: readonly string[]): Act | undefined {
  const [first, second, ...others] = words;
  if (first === undefined) return undefined;
  switch (type) {
    case 'propose':
      return { type, who: first, value: second ?? '', ...(others.length > 0 && { to: others }) };
    case 'campaign': {
      const to = words.slice(1);
      return { type, who: first, ...(to.length > 0 && { to }) };
    }
    case 'crash':
    case 'restart':
    case 'wipe':
    case 'pause':
    case 'resume':
    case 'retransmit':
    case 'ask':
      return { type, who: first };
    case 'tick': {
      const ticks = ticksOf(second);
      return ticks === undefined ? undefined : { type, who: first, ticks };
    }
    case 'wait': {
      const ticks = ticksOf(first);
      return ticks === undefined ? undefined : { type, ticks };
    }
    case 'cut':
    case 'heal':
      return second === undefined ? undefined : { type, from: first, to: second };
    case 'break':
    case 'mend': {
      const rule = RULES.find((each) => each === first);
      return rule === undefined ? undefined : { type, rule };
    }
    case 'backOff': {
      const backOff = backOffOf(words);
      return backOff === undefined ? undefined : { type, backOff };
    }
    case 'hide':
    case 'show':
      return { type, messages: first };
    default:
      return undefined;
  }
}

function ticksOf(word: string | undefined): number | undefined {
  const ticks = numberOf(word);
  return ticks === undefined || ticks > MAX_TICKS ? undefined : ticks;
}
