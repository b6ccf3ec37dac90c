/** Reads one key, or whole prefixes at one revision. */
import { Item } from '../../client/item.ts';
import { KV } from '../../client/routes/kv.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { whole } from '../keys/partial-lists.ts';
import type { Session } from '../session.ts';

export interface Prefix {
  readonly prefix: string;
  readonly items: readonly Item[];
}

export interface PrefixesRead {
  readonly revision: number;
  readonly prefixes: readonly Prefix[];
}

/** Without a separator at its end, `app` would also stand for the keys of `apple/`. */
export function checkPrefix(prefix: string): void {
  if (!/[\p{L}\p{N}*]$/u.test(prefix)) return;
  throw new UsageError(
    `--prefix: end it with a separator, as in "${prefix.replace(/\/?\*$/, '')}/"`,
  );
}

export async function readKey(session: Session, key: string): Promise<Item> {
  const item = await session.read((client, call) =>
    client.get(key, { consistency: 'linearizable', ...call }),
  );
  if (item !== undefined) return item;
  const hints = key.endsWith('/') ? [`for the keys below it:  --prefix ${key}`] : [];
  throw new CommandError(EXIT.noKey, `the key "${key}" is missing`, hints);
}

export async function readPrefixes(
  session: Session,
  names: readonly string[],
  at?: number,
): Promise<PrefixesRead> {
  let revision = at;
  const prefixes: Prefix[] = [];
  for (const prefix of names) {
    const items: Item[] = [];
    const pinned = revision;
    // At revision 0 there are no keys, and no way to ask for them.
    const pages =
      pinned === 0
        ? []
        : session.pages((client, call) => {
            const list = KV.range(
              { prefix },
              { revision: pinned, consistency: 'linearizable', ...call },
            );
            return client.send(whole(list, prefix));
          });
    for await (const page of pages) {
      revision ??= page.revision;
      for (const json of page.items) items.push(new Item({ ...json }));
    }
    prefixes.push({ prefix, items });
  }
  return { revision: revision ?? 0, prefixes };
}
