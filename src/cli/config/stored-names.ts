/** Finds the keys that the variables of a `.env` file stand for: `render` writes `db/host` as `db_host`. */
import type { Item } from '../../client/item.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import type { Output } from '../output.ts';
import { variableOf } from './names.ts';
import type { Wanted } from './wanted.ts';

/**
 * `PORT` is the key `port` only for a program that gets its variables with `--upper`. For any other, a
 * change of `port` would leave it without `PORT`, and for that one, a second key would collide. So
 * unless `isUpper` says which it is, such a key may be found, but not changed.
 */
export function withStoredNames(
  keys: readonly Wanted[],
  items: readonly Item[],
  isUpper: boolean,
  out: Output,
): readonly Wanted[] {
  if (keys.every(({ envPrefix }) => envPrefix === undefined)) return keys;
  const own = new Set(keys.map(({ key }) => key.toString()));
  const stored = new Set(items.map(({ key }) => key));
  const alike = new Map<string, Item[]>();
  for (const item of items.filter(({ key }) => !own.has(key))) {
    const id = variableOf(item.key).toUpperCase();
    alike.set(id, [...(alike.get(id) ?? []), item]);
  }
  let hasWarned = false;
  return keys.map((wanted) => {
    const { envPrefix } = wanted;
    const whole = wanted.key.toString();
    if (envPrefix === undefined || stored.has(whole)) return wanted;
    const name = whole.slice(envPrefix.length);
    const exactOf = ({ key }: Item): string => variableOf(key.slice(envPrefix.length));
    const [item, other] = (alike.get(variableOf(whole).toUpperCase()) ?? []).filter((one) => {
      const exact = exactOf(one);
      const isUpperOf = name === exact.toUpperCase() && !own.has(envPrefix + exact);
      return one.key.startsWith(envPrefix) && (name === exact || isUpperOf);
    });
    if (item === undefined) return wanted;
    const key = printable(item.key);
    if (other !== undefined)
      throw new CommandError(
        EXIT.failed,
        `the variable ${name} can mean "${key}" or "${printable(other.key)}"`,
        ['rename one of these keys'],
      );
    if (!isUpper && name !== exactOf(item)) {
      const problem = `the key "${key}" is the variable ${exactOf(item)}, and ${name} only with --upper`;
      if (!wanted.value.equals(item.bytes))
        throw new CommandError(EXIT.failed, `${problem}: nothing was changed`, [
          'if its programs run with "render --upper" or "exec --upper", add:  --upper',
          `or write ${exactOf(item)} in the file, or delete that key first`,
        ]);
      if (!hasWarned) out.note(`Warning: ${problem}.`);
      hasWarned = true;
    }
    return { ...wanted, key: Buffer.from(item.key) };
  });
}
