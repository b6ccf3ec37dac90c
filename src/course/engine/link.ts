/**
 * Encodes a run as a short string for a URL fragment. It begins with a format version and ends with
 * a checksum, so that a truncated link is not mistaken for a shorter run:
 *
 *     1.AP1-P2-A1-A2-A3-L1.RP2-1.pP1-cat-A1-A2.d1-3.pP2-dog-A2-A3.d4-5-6.k3x0
 *
 * Each part is a letter followed by `-`-separated arguments. Never change a letter's meaning, since
 * old links must keep working. Bump the version for any change that an older web UI would misread.
 */
import { unreachable } from '../../runtime/assert.ts';
import { type Action, type BackOff, RULES, type Run, type Setting } from './run.ts';
import type { Language } from './words.ts';

export type Decoded =
  | { readonly type: 'run'; readonly run: Run }
  | { readonly type: 'problem'; readonly reason: Readonly<Record<Language, string>> };

const VERSION = '1';
const MAX_LENGTH = 50_000;
const CHECKSUM_LENGTH = 4;

export function encodeRun({ actions, setting }: Run): string {
  const text = [VERSION, ...encodeSetting(setting), ...encodeActions(actions)].join('.');
  return `${text}.${checksum(text)}`;
}

export function decodeRun(text: string): Decoded {
  const [version, ...parts] = text.split('.');
  if (/^\d+$/.test(version ?? '') && Number(version) > Number(VERSION)) {
    return problem(
      'This link comes from a newer version of Synod. Open it there.',
      '这个链接来自更新版本的 Synod，请在那里打开。',
    );
  }
  const end = text.lastIndexOf('.');
  if (version !== VERSION || text.slice(end + 1) !== checksum(text.slice(0, end))) {
    return problem(
      'A part of this link is missing or changed. Copy the whole link again.',
      '这个链接缺了一部分，或者被改动过。请重新复制完整的链接。',
    );
  }
  const setting = decodeSetting(parts);
  const actions = decodeActions(parts.slice(0, -1));
  if (setting === undefined || actions === undefined || text.length > MAX_LENGTH) {
    return problem(
      'This link does not describe a run that this web UI knows.',
      '这个链接描述的不是 Web UI 认识的演示。',
    );
  }
  return { type: 'run', run: { setting, actions } };
}

function problem(english: string, chinese: string): Decoded {
  return { type: 'problem', reason: { en: english, 'zh-CN': chinese } };
}

/** FNV-1a checksum. Detects accidental damage, not tampering. */
function checksum(text: string): string {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at += 1) {
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  }
  return (hash >>> 0).toString(36).padStart(CHECKSUM_LENGTH, '0').slice(-CHECKSUM_LENGTH);
}

/** The letter that prefixes each `Setting` field in a link. Actions use lower-case letters. */
const SETTING_LETTERS = {
  actors: 'A',
  rounds: 'R',
  travelTicks: 'T',
  hidden: 'H',
  backOff: 'B',
  hasFullBallots: 'F',
  hasClients: 'C',
  keepsVotes: 'K',
  hasOldDisks: 'O',
  hasNewcomer: 'N',
} as const;

const FLAGS = ['hasFullBallots', 'hasClients', 'keepsVotes', 'hasOldDisks', 'hasNewcomer'] as const;
const MAX_ACTORS = 12;

export function encodeSetting(setting: Setting): readonly string[] {
  const { actors, backOff, hidden = [], rounds = {}, travelTicks = {} } = setting;
  const lists = [
    [SETTING_LETTERS.actors, actors],
    [SETTING_LETTERS.rounds, Object.entries(rounds).flat()],
    [SETTING_LETTERS.travelTicks, Object.entries(travelTicks).flat()],
    [SETTING_LETTERS.hidden, hidden],
    [SETTING_LETTERS.backOff, backOff === undefined ? [] : backOffWords(backOff)],
  ] as const;
  return [
    ...lists
      .filter(([, words]) => words.length > 0)
      .map(([letter, words]) => partOf(letter, words)),
    ...FLAGS.filter((flag) => setting[flag] === true).map((flag) => SETTING_LETTERS[flag]),
  ];
}

/** Parses a run's initial configuration from its URL encoding; `undefined` if it is invalid. */
function decodeSetting(parts: readonly string[]): Setting | undefined {
  const listOf = (letter: string): readonly string[] =>
    wordsOf(parts.find((part) => part.startsWith(letter)) ?? letter);
  const actors = listOf(SETTING_LETTERS.actors);
  const rounds = numbersOf(listOf(SETTING_LETTERS.rounds));
  const travelTicks = numbersOf(listOf(SETTING_LETTERS.travelTicks));
  const backOffWordsHere = listOf(SETTING_LETTERS.backOff);
  const backOff = backOffOf(backOffWordsHere);
  if (!areValidActors(actors) || rounds === undefined || travelTicks === undefined)
    return undefined;
  if (backOff === undefined && backOffWordsHere.length > 0) return undefined;
  const hidden = listOf(SETTING_LETTERS.hidden);
  const flags = FLAGS.filter((flag) => parts.includes(SETTING_LETTERS[flag]));
  return {
    actors,
    ...(Object.keys(rounds).length > 0 && { rounds }),
    ...(Object.keys(travelTicks).length > 0 && { travelTicks }),
    ...(hidden.length > 0 && { hidden }),
    ...(backOff && { backOff }),
    ...Object.fromEntries(flags.map((flag) => [flag, true])),
  };
}

/** Actors must be either all replicas, or all single-decree proposers, acceptors and learners. */
function areValidActors(actors: readonly string[]): boolean {
  const isKnown = [/^R[1-9]$/, /^[PAL][1-9]$/].some((name) =>
    actors.every((one) => name.test(one)),
  );
  const isUnique = new Set(actors).size === actors.length;
  return isKnown && isUnique && actors.length > 0 && actors.length <= MAX_ACTORS;
}

/** Parses alternating names and numbers, such as `P1-4-P2-5`. */
function numbersOf(words: readonly string[]): Readonly<Record<string, number>> | undefined {
  const numbers = new Map<string, number>();
  for (let at = 0; at < words.length; at += 2) {
    const number = numberOf(words[at + 1]);
    if (number === undefined) return undefined;
    numbers.set(words[at] ?? '', number);
  }
  return Object.fromEntries(numbers);
}

const ACTION_LETTERS: Readonly<Record<Action['type'], string>> = {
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
  write: 'a',
  read: 'r',
  copy: 'f',
  restore: 'h',
  replace: '_',
};
const TYPES = new Map(Object.entries(ACTION_LETTERS).map(([type, letter]) => [letter, type]));
/** Maximum ticks per action: enough for a long scenario, few enough to replay instantly. */
const MAX_TICKS = 1000;

export function encodeActions(actions: readonly Action[]): readonly string[] {
  const parts: string[] = [];
  let before: Action | undefined;
  for (const action of actions) {
    const part = partOf(ACTION_LETTERS[action.type], wordsIn(action));
    // Merge consecutive message actions of the same type: three deliveries are encoded as `d4-5-6`.
    const continues = 'message' in action && action.type === before?.type;
    if (continues) parts.push(`${parts.pop() ?? ''}-${action.message}`);
    else parts.push(part);
    before = action;
  }
  return parts;
}

function wordsIn(action: Action): readonly (string | number)[] {
  switch (action.type) {
    case 'propose':
      return [action.who, action.value ?? '', ...(action.to ?? [])];
    case 'write':
      return [action.who, action.value ?? ''];
    case 'campaign':
      return [action.who, ...(action.to ?? [])];
    case 'deliver':
    case 'drop':
    case 'duplicate':
    case 'delay':
      return [action.message];
    case 'crash':
    case 'restart':
    case 'wipe':
    case 'pause':
    case 'resume':
    case 'retransmit':
    case 'ask':
    case 'read':
    case 'copy':
    case 'restore':
    case 'replace':
      return [action.who];
    case 'tick':
      return [action.who, action.ticks ?? 1];
    case 'wait':
      return [action.ticks ?? 1];
    case 'cut':
    case 'heal':
      return [action.from, action.to];
    case 'break':
    case 'mend':
      return [action.rule];
    case 'backOff':
      return backOffWords(action.backOff);
    case 'hide':
    case 'show':
      return [action.messages];
    default:
      return unreachable(action);
  }
}

/** Parses a run's actions from its URL encoding. Returns `undefined` if any action is invalid. */
function decodeActions(parts: readonly string[]): readonly Action[] | undefined {
  const actions: Action[] = [];
  for (const part of parts) {
    if (/^[A-Z]/.test(part)) continue;
    const decoded = decodePart(TYPES.get(part.charAt(0)), wordsOf(part));
    if (decoded === undefined) return undefined;
    actions.push(...decoded);
  }
  return actions;
}

/** Parses one dot-separated segment of an encoded run. `d4-5-6` yields one action per message. */
function decodePart(
  type: string | undefined,
  words: readonly string[],
): readonly Action[] | undefined {
  switch (type) {
    case 'deliver':
    case 'drop':
    case 'duplicate':
    case 'delay': {
      const messages = words.map(numberOf);
      const actions = messages.flatMap((message) =>
        message === undefined ? [] : [{ type, message }],
      );
      return actions.length === messages.length ? actions : undefined;
    }
    default: {
      const action = decodeAction(type, words);
      return action === undefined ? undefined : [action];
    }
  }
}

function decodeAction(type: string | undefined, words: readonly string[]): Action | undefined {
  const [first, second, ...others] = words;
  if (first === undefined) return undefined;
  switch (type) {
    case 'propose':
      return { type, who: first, value: second ?? '', ...(others.length > 0 && { to: others }) };
    case 'write':
      return { type, who: first, value: second ?? '' };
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
    case 'read':
    case 'copy':
    case 'restore':
    case 'replace':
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

/** Encodes a backoff policy: `never`, `leader-P1`, or `1-16-7` (random range and seed). */
function backOffWords(backOff: BackOff): readonly (string | number)[] {
  if (backOff.how === 'never') return ['never'];
  if (backOff.how === 'leader') return ['leader', backOff.leader];
  return [backOff.low, backOff.high, backOff.seed];
}

function backOffOf(words: readonly string[]): BackOff | undefined {
  const [first, second] = words;
  if (first === 'never') return { how: 'never' };
  if (first === 'leader')
    return second === undefined ? undefined : { how: 'leader', leader: second };
  const [low, high, seed] = [0, 1, 2].map((index) => numberOf(words[index]));
  if (low === undefined || high === undefined || seed === undefined) return undefined;
  return low > high ? undefined : { how: 'random', low, high, seed };
}

const MAX_NUMBER = 1_000_000;

/** Escapes every byte except ASCII letters and digits as `*` and two hex digits. */
function escaped(word: string): string {
  return [...new TextEncoder().encode(word)]
    .map((byte) => {
      const character = String.fromCharCode(byte);
      return /[a-zA-Z0-9]/.test(character) ? character : `*${byte.toString(16).padStart(2, '0')}`;
    })
    .join('');
}

function unescaped(word: string): string {
  const bytes = [...word.matchAll(/\*([0-9a-f]{2})|./g)].map(([character, code]) => {
    return code === undefined ? character.charCodeAt(0) : Number.parseInt(code, 16);
  });
  return new TextDecoder().decode(Uint8Array.from(bytes));
}

function wordsOf(part: string): readonly string[] {
  return part.length === 1 ? [] : part.slice(1).split('-').map(unescaped);
}

function partOf(letter: string, words: readonly (string | number)[]): string {
  return `${letter}${words.map((word) => escaped(String(word))).join('-')}`;
}

/** Parses an integer from 0 to `MAX_NUMBER`. Returns `undefined` for anything else. */
function numberOf(word: string | undefined): number | undefined {
  const number = /^\d+$/.test(word ?? '') ? Number(word) : MAX_NUMBER + 1;
  return number > MAX_NUMBER ? undefined : number;
}
