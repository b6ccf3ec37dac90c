/** Parses the command line of `npm run recover`. */
import { MAX_MEMBERS } from '../paxos/membership.ts';

export interface RecoveryArguments {
  readonly type: 'arguments';
  readonly dirs: readonly string[];
  /** Where to make copies. `undefined`: in the system's temporary directory. */
  readonly scratch: string | undefined;
  readonly listsSlots: boolean;
  readonly writes: boolean;
  readonly pastLost: boolean;
  /** The configuration of the new replica. Empty without `--write`. */
  readonly rest: readonly string[];
}

export type Parsed = RecoveryArguments | { readonly type: 'refused'; readonly problem: string };

const WITH_VALUE = new Set(['--dir', '--scratch']);
const SWITCHES = new Set(['--slots', '--write', '--past-lost']);
export const FLAGS: readonly string[] = [...WITH_VALUE, ...SWITCHES, '--help'];

/** `unknownFlag` returns an error message for a flag that is not a setting of a replica either. */
export function parseArguments(
  argv: readonly string[],
  unknownFlag: (flag: string) => string | undefined = () => undefined,
): Parsed {
  const values = new Map<string, string[]>();
  const switches = new Set<string>();
  const rest: string[] = [];
  const left = [...argv];
  for (let arg = left.shift(); arg !== undefined; arg = left.shift()) {
    const at = arg.indexOf('=');
    const name = at < 0 ? arg : arg.slice(0, at);
    if (SWITCHES.has(arg)) switches.add(arg);
    else if (SWITCHES.has(name)) return refused(`${name}: takes no value`);
    else if (!WITH_VALUE.has(name)) {
      const problem = name.startsWith('-') ? unknownFlag(name) : undefined;
      if (problem !== undefined) return refused(problem);
      // All settings have a value.
      if (!arg.startsWith('-') && !/^--[^=]+$/.test(rest.at(-1) ?? '')) {
        return refused(`${arg}: write --dir before each data directory`);
      }
      rest.push(arg);
    } else {
      const value = at < 0 ? left.shift() : arg.slice(at + 1);
      if (value === undefined || value === '') return refused(`${name}: needs a path`);
      values.set(name, [...(values.get(name) ?? []), value]);
    }
  }
  const dirs = values.get('--dir') ?? [];
  const [scratch, another] = values.get('--scratch') ?? [];
  const writes = switches.has('--write');
  const pastLost = switches.has('--past-lost');
  if (dirs.length === 0) return refused('--dir: name at least one data directory');
  if (dirs.length > MAX_MEMBERS) return refused(`--dir: at most ${MAX_MEMBERS} directories`);
  if (another !== undefined) return refused('--scratch: is given twice');
  if (pastLost && !writes) return refused('--past-lost: can only be used with --write');
  if (!writes && rest[0] !== undefined) return refused(`${rest[0]}: can only be used with --write`);
  const listsSlots = switches.has('--slots');
  return { type: 'arguments', dirs, scratch, listsSlots, writes, pastLost, rest };
}

function refused(problem: string): Parsed {
  return { type: 'refused', problem };
}
