/** Translates command lines of etcdctl, Consul and Redis, for the hint after a usage error. */
import { wordOf } from '../config/flags.ts';
import { shellCommand } from '../client/shell-words.ts';
import { withoutNearest } from '../config/nearest-name.ts';
import type { StrictCommand } from '../process/command-line/strict-command.ts';
import { readCommandLine } from '../process/command-line/word-reader.ts';
import { UsageError } from '../process/exit-status.ts';
import { WrongDuration } from './durations.ts';

/**
 * How a foreign command line begins, and what replaces that part. `$1` stands for any word, and
 * `#1` for a number. The rules apply in order, each to the result of those before it.
 */
const COMMANDS: readonly (readonly [theirs: string, ours: string])[] = [
  ['kv $1', '$1'],
  ['keys', 'ls'],
  ['scan 0 match', 'ls'],
  ['scan 0', 'ls'],
  ['dbsize', 'ls --count'],
  ['cat', 'get'],
  ['exists|ttl $1', 'get $1 --meta'],
  ['unlink', 'del'],
  ['setex $1 #2 $3', 'put $1 $3 --ttl #2s'],
  ['setnx $1 $2', 'put $1 $2 --if-absent'],
  ['set $1 $2 nx ex #3', 'put $1 $2 --if-absent --ttl #3s'],
  ['set $1 $2 ex #3 nx', 'put $1 $2 --if-absent --ttl #3s'],
  ['set $1 $2 ex #3', 'put $1 $2 --ttl #3s'],
  ['set $1 $2 px #3', 'put $1 $2 --ttl #3ms'],
  ['set $1 $2 nx', 'put $1 $2 --if-absent'],
  ['incrby', 'incr'],
  ['decr $1', 'incr $1 -1'],
  ['decrby $1 #2', 'incr $1 -#2'],
  ['ping', 'health'],
  ['info', 'status'],
  ['endpoint $1', '$1'],
  ['snapshot save', 'backup'],
  ['compaction', 'compact'],
  ['move-leader', 'leader transfer'],
  ['lease keep-alive', 'lease renew'],
];

const OPTIONS: readonly (readonly [theirs: RegExp, ours: string])[] = [
  [/^(?:--?recurse|--recursive|-r)$/, '--prefix'],
  [/^--rev(?==|$)/, '--revision'],
  [/^-detailed$/, '--meta'],
  [/^--count-only$/, '--count'],
  [/^(?:-w=?|--write-out=)json$/, '--json'],
];
/** Commands that take a prefix in place of a key, but as the value of the option. */
const KEY_OR_PREFIX = ['get', 'del', 'watch', 'history'];
const KEYS_ONLY = ['--keys-only', '-keys'];

/** Adds the command that was meant to `error`, if the words translate to a valid command line. */
export function withMeantCommand(
  error: UsageError,
  program: StrictCommand,
  words: readonly string[],
): UsageError {
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  const own = words.slice(0, end);
  const common = takeCommonOptions(own, program);
  const meant = [...translate(own), ...common, ...words.slice(end)];
  try {
    const { command } = readCommandLine(program, meant);
    // A standalone command would take the common options for settings, and refuse them later.
    if (command === program || (command.isStandalone && common.length > 0)) return error;
  } catch (refusal) {
    if (refusal instanceof UsageError) return error;
    throw refusal;
  }
  // The suggestion replaces the guesses of the parser.
  const message = withoutNearest(error.message);
  return new UsageError(message, `try:  ${shellCommand(['synod', ...meant])}`);
}

/** Adds the command that was meant if `error` is about a duration that lacks only its unit. */
export function withSeconds(error: unknown, { fullName, words }: StrictCommand): unknown {
  if (!(error instanceof WrongDuration) || !/^[1-9]\d{0,8}$/.test(error.text)) return error;
  const { args, options, program } = words;
  const given = [
    ...options.map(wordOf),
    ...(args.some((word) => /^-./.test(word)) ? ['--'] : []),
    ...args,
  ];
  const wrong = error.option.startsWith('--') ? `${error.option}=${error.text}` : error.text;
  if (!given.includes(wrong)) return error;
  const meant = given.with(given.indexOf(wrong), `${wrong}s`);
  if (program.length > 0) meant.push('--', ...program);
  return new UsageError(error.message, `for seconds, try:  ${fullName} ${shellCommand(meant)}`);
}

/** Removes and returns the options before the command's name. */
function takeCommonOptions(words: string[], { options }: StrictCommand): readonly string[] {
  const taken: string[] = [];
  for (;;) {
    const option = options.find(({ long }) => long === words[0]?.split('=')[0]);
    if (option === undefined) return taken;
    taken.push(...words.splice(0, option.required && words[0] === option.long ? 2 : 1));
  }
}

function translate([first = '', ...others]: readonly string[]): readonly string[] {
  const [name = '', ...given] = COMMANDS.reduce(rewrite, [first.toLowerCase(), ...others]);
  const format = given.findIndex((word) => word === '-w' || word === '--write-out');
  if (format !== -1) given.splice(format, 2, `-w${given[format + 1]}`);
  const rest = given
    .filter((word) => name !== 'get' || word !== '--print-value-only')
    .map((word) => OPTIONS.reduce((text, [theirs, ours]) => text.replace(theirs, ours), word));
  const wantsKeys = rest.some((word) => word === '--count' || KEYS_ONLY.includes(word));
  if (name === 'ls' || (name === 'get' && wantsKeys)) {
    const kept = rest.filter((word) => word !== '--prefix' && !KEYS_ONLY.includes(word));
    return ['ls', ...kept.map((word) => word.replace(/\*$/, ''))];
  }
  const [key = '-', flag, ...more] = rest;
  const meansPrefix = KEY_OR_PREFIX.includes(name) && flag === '--prefix' && more[0] !== '';
  return meansPrefix && !key.startsWith('-') ? [name, flag, key, ...more] : [name, ...rest];
}

function rewrite(words: string[], [theirs, ours]: readonly [string, string]): string[] {
  const parts = theirs.split(' ');
  const matches = parts.every((part, at) => {
    const word = words[at];
    if (word === undefined) return false;
    if (part.startsWith('#')) return /^\d+$/.test(word);
    return part.startsWith('$') || part.split('|').includes(word.toLowerCase());
  });
  if (!matches) return words;
  const fill = (part: string): string =>
    part.replace(/[$#]\d/, (name) => words[parts.indexOf(name)] ?? '');
  return [...ours.split(' ').map(fill), ...words.slice(parts.length)];
}
