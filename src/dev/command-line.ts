/** Reads the command lines of the scripts. Everything here throws `UsageError`. */
import { parseArgs, type ParseArgsConfig } from 'node:util';
import { nearestOf } from '../config/nearest-name.ts';
import { messageOf } from '../config/unknown-values.ts';

/** The user gave a wrong option or argument. The message names it. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/**
 * Like `parseArgs`, but suggests the nearest option for one that does not exist, and does not let
 * the last of two values win. `given` has the names of the options that were typed.
 */
export function readCommandLine<T extends ParseArgsConfig>(
  config: T,
): ReturnType<typeof parseArgs<T>> & { readonly given: readonly string[] } {
  const parsed = parse(config);
  const plain: ParseArgsConfig = config;
  const given = new Map<string, string | undefined>();
  for (const token of parseArgs({ ...plain, tokens: true }).tokens) {
    if (token.kind !== 'option') continue;
    const { name, value } = token;
    const earlier = given.get(name) ?? value;
    if (earlier !== value && config.options?.[name]?.multiple !== true) {
      throw new UsageError(`--${name} is given twice, as "${earlier}" and as "${value}": keep one`);
    }
    given.set(name, value);
  }
  return { ...parsed, given: [...given.keys()] };
}

/** Refuses the first of the `given` options that is unused. `when`: `with --list`. */
export function refuseUnused(
  given: readonly string[],
  isUnused: (name: string) => boolean,
  when: string,
): void {
  const name = given.find(isUnused);
  if (name === undefined || given.includes('help')) return;
  throw new UsageError(`--${name} has no effect ${when}`);
}

function parse<T extends ParseArgsConfig>(config: T): ReturnType<typeof parseArgs<T>> {
  try {
    return parseArgs(config);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const [unknown, name = ''] = /^Unknown option '(-[^']*)'/.exec(error.message) ?? [];
    if (unknown === undefined) throw new UsageError(error.message, { cause: error });
    const options = [...Object.keys(config.options ?? {}), 'help'];
    const known = options.map((option) => `--${option}`);
    throw new UsageError(unknown + nearestOf(name, known), { cause: error });
  }
}

/** Both are inclusive. */
interface Range {
  readonly min?: number;
  readonly max?: number;
}

export function wholeNumber(
  option: string,
  text: string,
  { min = 1, max = Number.MAX_SAFE_INTEGER }: Range = {},
): number {
  const number = Number(text);
  if (/^\d+$/.test(text) && number >= min && number <= max) return number;
  const range = max === Number.MAX_SAFE_INTEGER ? `${min} or more` : `from ${min} to ${max}`;
  throw new UsageError(`${option}: must be a whole number, ${range}, not "${text}"`);
}

export function optionalWholeNumber(
  option: string,
  text: string | undefined,
  range?: Range,
): number | undefined {
  return text === undefined ? undefined : wholeNumber(option, text, range);
}

export function oneOf<const T extends string>(
  option: string,
  text: string,
  allowed: readonly T[],
): T {
  const found = allowed.find((one) => one === text);
  if (found !== undefined) return found;
  throw new UsageError(`${option}: must be one of ${allowed.join(', ')}, not "${text}"`);
}

/**
 * Runs a script that does one thing to one path and prints what it did. Exit status 1 means that it
 * failed, 2 that the command line is wrong.
 */
export function runOnPath(name: string, help: string, act: (path: string) => string): void {
  try {
    const options = { help: { type: 'boolean', short: 'h' } } as const;
    const { positionals, values } = readCommandLine({ allowPositionals: true, options });
    const [path, another] = positionals;
    if (values.help === true) return console.log(help);
    if (path === undefined) throw new UsageError('a path is missing (see --help)');
    if (another !== undefined) throw new UsageError('only one path is allowed (see --help)');
    console.log(act(path));
  } catch (error) {
    console.error(`${name}: ${messageOf(error)}`);
    process.exitCode = error instanceof UsageError ? 2 : 1;
  }
}
