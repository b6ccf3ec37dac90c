/** Finds the keys that the variables of a `.env` file stand for: `render` writes `db/host` as `db_host`. */
import type { Item } from '../../client/item.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import { variableOf } from './names.ts';
import { placeOf, type Wanted } from './wanted.ts';

/**
 * `PORT` is the key `port` only for a program that gets its variables with `--upper`. For any other, a
 * change of `port` would leave it without `PORT`, and for that one, a second key would collide. So
 * either `upper` says that they are the same, or `prune` that `PORT` takes the place of `port`.
 */
export function withStoredNames(
  keys: readonly Wanted[],
  items: readonly Item[],
  { prune = false, upper = false }: { readonly prune?: boolean; readonly upper?: boolean },
): readonly Wanted[] {
  if (keys.every(({ envPrefix }) => envPrefix === undefined)) return keys;
  if (upper) refuseSameInUpper(keys);
  const own = new Set(keys.map(({ key }) => key.toString()));
  const stored = new Set(items.map(({ key }) => key));
  const alike = new Map<string, Item[]>();
  for (const item of items.filter(({ key }) => !own.has(key))) {
    const id = variableOf(item.key).toUpperCase();
    alike.set(id, [...(alike.get(id) ?? []), item]);
  }
  return keys.map((wanted) => {
    const { envPrefix } = wanted;
    const whole = wanted.key.toString();
    if (envPrefix === undefined || stored.has(whole)) return wanted;
    const name = whole.slice(envPrefix.length);
    const exactOf = ({ key }: Item): string => variableOf(key.slice(envPrefix.length));
    const [item, other] = (alike.get(variableOf(whole).toUpperCase()) ?? []).filter((one) => {
      const exact = exactOf(one);
      const isUpperOf =
        (upper ? name.toUpperCase() : name) === exact.toUpperCase() && !own.has(envPrefix + exact);
      return one.key.startsWith(envPrefix) && (name === exact || (isUpperOf && (upper || !prune)));
    });
    if (item === undefined) return wanted;
    const key = printable(item.key);
    if (other !== undefined)
      throw new CommandError(
        EXIT.failed,
        `the variable ${name} can mean "${key}" or "${printable(other.key)}"`,
        ['rename one of these keys'],
      );
    if (!upper && name !== exactOf(item))
      throw new CommandError(
        EXIT.failed,
        `the key "${key}" is the variable ${exactOf(item)}, and ${name} only with --upper: nothing was changed`,
        [
          'if its programs run with "render --upper" or "exec --upper", add:  --upper',
          'to rename it, and delete all keys that the file lacks:  --prune',
          `or write ${exactOf(item)} in the file, or delete that key first`,
        ],
      );
    return { ...wanted, key: Buffer.from(item.key) };
  });
}

function refuseSameInUpper(keys: readonly Wanted[]): void {
  const names = new Map<string, string>();
  for (const wanted of keys) {
    const name = wanted.key.toString().slice(wanted.envPrefix?.length);
    const variable = variableOf(name).toUpperCase();
    const other = names.get(variable);
    if (other !== undefined)
      throw new CommandError(
        EXIT.failed,
        `${placeOf(wanted)}: with --upper, ${other} and ${name} are both the variable ${variable}`,
        ['keep one of them'],
      );
    names.set(variable, name);
  }
}
