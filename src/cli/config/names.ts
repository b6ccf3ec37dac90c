/** The names that keys have outside the store: as files, and as environment variables. */
import { isUtf8 } from 'node:buffer';
import type { Item } from '../../client/item.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import { foldersAbove } from './formats.ts';
import type { PrefixesRead } from './prefixes.ts';
import { isEmptyObject, placeInTree, unescapedName, withoutFilled } from './tree-names.ts';

export interface VariableOptions {
  readonly allow?: readonly string[];
  readonly upper?: boolean;
}

/** What version control, editors, file managers, Kubernetes and Synod itself leave in a folder. */
const LEFTOVER =
  /^(?:\.git.*|\.(?:hg|svn|idea|vscode|DS_Store|editorconfig)|Thumbs\.db|desktop\.ini|\.[#_].*|#.*#|\..*\.sw.|.*~|.*\.(?:orig|rej|bak|swp)|\.\.(?:data|\d{4}_.*)|\.synod-.*)$/is;

/** With these, whoever may write keys could run code in a program, or read its traffic. */
const POWERFUL = new RegExp(
  `^(?:${[
    'PATH|CDPATH|HOME|SHELL|SHELLOPTS|ENV|IFS|PS[0-4]|PROMPT_COMMAND|ZDOTDIR|BASH.*|EDITOR|VISUAL|PAGER|BROWSER',
    'LD_.*|DYLD_.*|GCONV_PATH|GLIBC_TUNABLES|MALLOC_.*|LOCPATH|NLSPATH|HOSTALIASES|RES_OPTIONS|TMPDIR|XDG_.*',
    'NODE_(?!ENV$|ID$|NAME$).*|NPM_CONFIG_.*|BUN_.*|DENO_.*|PYTHON(?!UNBUFFERED$).*|PERL.*|RUBY.*|GEM_.*|BUNDLE_.*',
    '_?JAVA_.*|JDK_.*|CLASSPATH|DOTNET_(?:STARTUP|ADDITIONAL|ROOT).*|CORECLR_.*|GODEBUG|LUA_.*|PHP_INI_.*|PHPRC|ERL_.*',
    'GIT_(?:SSH|SSL|EXEC|CONFIG|ASKPASS|EXTERNAL|PAGER|EDITOR|PROXY|DIR|TEMPLATE).*|SSH_ASKPASS',
    '(?:HTTPS?|FTP|ALL|NO)_PROXY|SSL_CERT_.*|SSLKEYLOGFILE|OPENSSL_.*|(?:CURL|REQUESTS|AWS)_CA_BUNDLE|_?SYNOD_.*',
  ].join('|')})$`,
  'i',
);

export const VARIABLE = /^[A-Za-z_]\w*$/;

/** Linux starts no program with a longer `NAME=value`, with the zero byte at its end. */
export const MAX_VARIABLE_BYTES = 131_072;

export function isLeftover(name: string): boolean {
  return name.split('/').some((part) => LEFTOVER.test(part));
}

/** Names the key, but never its value, which may be a secret. */
export function unusable(
  { key }: Pick<Item, 'key'>,
  problem: string,
  ...hints: readonly string[]
): CommandError {
  return new CommandError(EXIT.failed, `the key "${printable(key)}" ${problem}`, hints);
}

/** The items by their keys without the prefix. Of two with one name, that of the later prefix wins. */
export function byName({ prefixes }: PrefixesRead): ReadonlyMap<string, Item> {
  let named = new Map<string, Item>();
  for (const { items, prefix } of prefixes) {
    const own = new Map<string, Item>();
    for (const item of items) {
      if (item.key.includes('\uFFFD') && !isUtf8(item.keyBytes))
        throw unusable(item, 'is not UTF-8');
      own.set(item.key.slice(prefix.length), item);
    }
    if (named.size === 0) named = own;
    else for (const [name, item] of speltAs(named, own)) named.set(name, item);
  }
  return named;
}

/** `text/html` and `text~1html` are one setting, so a later one takes the place of the earlier. */
function speltAs(
  earlier: ReadonlyMap<string, Item>,
  own: ReadonlyMap<string, Item>,
): ReadonlyMap<string, Item> {
  const others = [...earlier.keys()].filter((name) => !own.has(name));
  const spellings = new Map(others.map((name) => [unescapedName(name), name]));
  return new Map(
    Array.from(own, ([name, item]) => {
      const path = unescapedName(name);
      const spelling = earlier.has(name) ? name : (spellings.get(path) ?? name);
      spellings.delete(path);
      return [spelling, item];
    }),
  );
}

/** As `byName`, but a later prefix's `db` also replaces an earlier `db/host`, and the other way round. */
export function asOneTree(read: PrefixesRead): ReadonlyMap<string, Item> {
  const [first, ...later] = read.prefixes.map((one) => byName({ ...read, prefixes: [one] }));
  const all = later.reduce((earlier, given) => {
    const own = speltAs(earlier, given);
    const clashes = clashesWith(own);
    const staying = [...earlier].filter(
      ([name, item]) => clashes(placeInTree(name, isEmptyObject(item))) === undefined,
    );
    return new Map(staying.concat([...own]));
  }, first ?? new Map<string, Item>());
  return withoutFilled(all);
}

/** Finds one of `named` that is above or below a place. No tree has room for both. */
export function clashesWith(named: ReadonlyMap<string, Item>): (place: string) => Item | undefined {
  const [values, folders] = [new Map<string, Item>(), new Map<string, Item>()];
  for (const [name, item] of named) {
    const place = placeInTree(name, isEmptyObject(item));
    values.set(`${place}/`, item);
    for (const folder of foldersAbove(place)) folders.set(folder, item);
  }
  return (place) =>
    folders.get(`${place}/`) ??
    values.get(foldersAbove(place).find((one) => values.has(one)) ?? '');
}

export function textOf(item: Item): string {
  if (!item.text.includes('\uFFFD') || isUtf8(item.bytes)) return item.text;
  throw unusable(
    item,
    'has a value that is not UTF-8',
    'only a folder can hold it:  --format folder',
  );
}

export function variableOf(name: string): string {
  return unescapedName(name).replaceAll(/[/.-]/g, '_');
}

export function variablesOf(
  read: PrefixesRead,
  options: VariableOptions,
): ReadonlyMap<string, string> {
  return new Map(Array.from(byVariable(read, options), ([name, item]) => [name, textOf(item)]));
}

export function byVariable(
  read: PrefixesRead,
  { allow = [], upper = false }: VariableOptions,
): ReadonlyMap<string, Item> {
  const variables = new Map<string, Item>();
  for (const prefix of read.prefixes) {
    const owners = new Map<string, Item>();
    for (const [name, item] of byName({ ...read, prefixes: [prefix] })) {
      if (isEmptyObject(item)) continue;
      const variable = upper ? variableOf(name).toUpperCase() : variableOf(name);
      const other = owners.get(variable);
      if (!VARIABLE.test(variableOf(name)))
        throw unusable(
          item,
          'is no name for a variable',
          'use letters, digits and / . - _, and no digit first',
        );
      if (other !== undefined)
        throw unusable(
          item,
          `and "${other.key}" are both the variable ${variable}`,
          'rename one, or delete it:  synod del KEY',
        );
      if (POWERFUL.test(variable) && !allow.includes(variable))
        throw unusable(
          item,
          `would set ${variable}, which can take over a program`,
          `if all who may write that key may do so:  --allow ${variable}`,
        );
      if (item.text.includes('\0'))
        throw unusable(item, 'has a zero byte, which no variable can hold');
      owners.set(variable, item);
      variables.set(variable, item);
    }
  }
  return variables;
}
