/** The filters `key` and `list`. A name is a whole key, or `./` and a key without its prefix. */
import type { Item } from '../../../client/item.ts';
import { printable } from '../../../process/terminal-text.ts';
import { byName, textOf } from '../names.ts';
import type { PrefixesRead } from '../prefixes.ts';
import { unescapedName, withoutFilled } from '../tree-names.ts';
import { literalOf } from '../typed-value.ts';
import { Literal } from './literal.ts';

interface Listed {
  readonly key: string;
  readonly name: string;
  readonly value: string | Literal;
}

const RELATIVE = './';

/** A name with a slash is found both as it was in its file, and as it is in its key. */
class Index {
  readonly #items: ReadonlyMap<string, Item>;
  readonly #unescaped = new Map<string, Item>();
  #sorted: readonly (readonly [string, Item])[] | undefined;

  constructor(read: PrefixesRead) {
    this.#items = withoutFilled(byName(read));
    for (const [name, item] of this.#items)
      if (name.includes('~')) this.#unescaped.set(unescapedName(name), item);
  }

  get(name: string): Item | undefined {
    return this.#items.get(name) ?? this.#unescaped.get(name);
  }

  /** The items by the rest of their names. */
  *within(given: string): Iterable<readonly [string, Item]> {
    const prefix = unescapedName(given);
    const sorted = (this.#sorted ??= Array.from(
      this.#items,
      ([name, item]) => [unescapedName(name), item] as const,
    ).toSorted((a, b) => (a[0] < b[0] ? -1 : 1)));
    let from = 0;
    for (let to = sorted.length; from < to;) {
      const middle = (from + to) >>> 1;
      if ((sorted[middle]?.[0] ?? '') < prefix) from = middle + 1;
      else to = middle;
    }
    for (let one = sorted[from]; one !== undefined; one = sorted[(from += 1)]) {
      if (!one[0].startsWith(prefix)) return;
      const [name, twin] = sorted[from + 1] ?? [];
      if (twin !== undefined && name === one[0])
        throw new Error(
          `the keys "${printable(one[1].key)}" and "${printable(twin.key)}" have the same name in a list: delete one of them`,
        );
      yield [one[0].slice(prefix.length), one[1]];
    }
  }
}

export class TemplateKeys {
  readonly #read: PrefixesRead;
  #whole: Index | undefined;
  #relative: Index | undefined;
  /** `uniq` and `group_by` tell values apart by their identity. */
  readonly #literals = new Map<string, Literal>();

  constructor(read: PrefixesRead) {
    this.#read = read;
  }

  key(name: unknown, fallback: readonly unknown[]): unknown {
    const [index, key] = this.#find(name);
    const item = index.get(key);
    if (item !== undefined) return this.#valueOf(item);
    if (fallback.length > 0) return fallback[0];
    const places = index === this.#whole ? [''] : this.#read.prefixes.map(({ prefix }) => prefix);
    const keys = places.map((prefix) => `"${printable(prefix + key)}"`);
    throw new Error(`the key ${keys.join(' or ')} is missing`);
  }

  list(name: unknown): readonly Listed[] {
    const [index, prefix] = this.#find(name);
    return Array.from(index.within(prefix), ([rest, item]) => ({
      key: item.key,
      name: rest,
      value: this.#valueOf(item),
    }));
  }

  #find(name: unknown): readonly [Index, string] {
    const { prefixes, revision } = this.#read;
    if (typeof name === 'string' && prefixes.some(({ prefix }) => name.startsWith(prefix))) {
      this.#whole ??= new Index({
        revision,
        prefixes: prefixes.map(({ items }) => ({ prefix: '', items })),
      });
      return [this.#whole, name];
    }
    if (typeof name === 'string' && name.startsWith(RELATIVE))
      return [(this.#relative ??= new Index(this.#read)), name.slice(RELATIVE.length)];
    const shown = printable(String(name));
    throw new Error(
      `"${shown}" is in none of the prefixes: write the whole key, or "./${shown}" to look below each --prefix`,
    );
  }

  #valueOf(item: Item): string | Literal {
    const [text, json] = [textOf(item), literalOf(item)];
    if (json === undefined) return text;
    const literal = this.#literals.get(text) ?? new Literal(text, json);
    this.#literals.set(text, literal);
    return literal;
  }
}
