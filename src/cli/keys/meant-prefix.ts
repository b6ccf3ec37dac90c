/** Suggests a prefix to a user who wrote a wildcard, or named a folder where a key is expected. */
import { flagOf } from '../option-pairs.ts';
import type { Session } from '../session.ts';

type Command = 'del' | 'export' | 'get' | 'history' | 'ls' | 'watch';

interface Typed {
  readonly session: Session;
  readonly program?: readonly string[];
}

/** Options that the suggestion leaves out. Without `--yes`, a wider delete asks first. */
const DROPPED = new Set(['prefix', 'meta', 'yes', 'idempotencyKey']);
/** Options that show that a single key was meant. */
const SINGLE_KEY = ['key64', 'ifRevision', 'ifAbsent'];

/** Hints for a key that was not found. They depend only on the command line. */
export function keyHints(typed: Typed, command: Command, key: string): readonly string[] {
  const isPattern = key.includes('*');
  const prefix = key.replace(/\*.*/s, '');
  if (!isPattern && !key.endsWith('/')) return [];
  if (SINGLE_KEY.some((name) => name in typed.session.options)) return [];
  const why = isPattern ? '* is not a wildcard' : 'this names a single key';
  // Never propose to delete every key, or more than the pattern would match.
  if (command === 'del' && !/^[^*]+\**$/.test(key)) return [why];
  const meant = typed.session.out.command(command, ...wordsOf(typed, command, prefix));
  const which = prefix === '' ? 'all keys' : `all keys that begin with "${prefix}"`;
  return [`${why}; for ${which}, try:  ${meant}`];
}

/** Prints the hint for a prefix that matched nothing. That is no error: keys may contain `*`. */
export function noteWildcard(typed: Typed, command: Command, prefix = ''): void {
  if (!prefix.includes('*')) return;
  for (const hint of keyHints(typed, command, prefix)) typed.session.out.note(`synod: ${hint}`);
}

/** Warns of a prefix of a quota or a rule that is valid, but seldom meant. */
export function noteStraySpace({ out }: Session, prefix: string, remedy: string): void {
  if (prefix === prefix.trim()) return;
  out.note(
    `Warning: the prefix "${prefix}" begins or ends with a space, so it covers only names that have it too. If you did not mean that, ${out.advice(remedy)}.`,
  );
}

/** Keeps the user's options. */
function wordsOf({ program = [], session }: Typed, command: Command, prefix: string): string[] {
  const options = Object.entries(session.options)
    .filter(([name]) => !DROPPED.has(name))
    .map(([name, value]) => (value === true ? flagOf(name) : `${flagOf(name)}=${value}`));
  if (command === 'del' || command === 'watch') {
    const range = prefix === '' ? '--all' : `--prefix=${prefix}`;
    return [range, ...options, ...(program.length > 0 ? ['--', ...program] : [])];
  }
  if (command === 'export' && prefix === '') return options;
  const flag = command === 'get' || command === 'history' ? ['--prefix'] : [];
  return [...flag, ...(prefix.startsWith('-') ? [...options, '--', prefix] : [prefix, ...options])];
}
