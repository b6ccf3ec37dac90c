/** The rows of `--only growth` about `synod render`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { MirroredPrefixes } from '../../src/cli/config/mirrored-prefixes.ts';
import { rendererOf } from '../../src/cli/config/render.ts';
import { Output } from '../../src/cli/output.ts';
import { Session } from '../../src/cli/session.ts';
import { Item } from '../../src/client/item.ts';

const TIMES = { quietTime: '0s', commandTimeout: '30s' };
const STORED = { contentType: 'text/plain', revision: 1, createRevision: 1, version: 1 };
const EACH = '{% assign all = "./" | list %}{% for one in all %}';
const AT_ONCE = 100;

export const RENDERS = [
  rendered('keys rendered to JSON', services, { format: 'json' }),
  rendered('keys rendered to YAML', services, { format: 'yaml' }),
  rendered('keys rendered by a loop', services, {
    text: `${EACH}{{ one.name }} {{ one.value | match: "[0-9.:]+" }};\n{% endfor %}`,
  }),
  rendered('keys rendered with a list each', services, {
    text: `${EACH}{{ one.key | list | size }}\n{% endfor %}`,
  }),
  rendered('characters rendered through match', (count) => [itemOf('text', 'a'.repeat(count))], {
    text: '{{ "./text" | key | match: "(a+)+b|a+" }}',
  }),
];

function services(count: number): readonly Item[] {
  return Array.from({ length: count }, (_, at) => itemOf(`s${at}/host`, `10.0.0.1:${at}`));
}

function itemOf(name: string, value: string): Item {
  return new Item({ key: `app/${name}`, value, ...STORED });
}

function rendered(
  what: string,
  itemsOf: (count: number) => readonly Item[],
  how: { readonly format: 'json' | 'yaml' } | { readonly text: string },
) {
  const prepare = (count: number) => {
    const read = { revision: 1, prefixes: [{ prefix: 'app/', items: itemsOf(count) }] };
    const renderer = rendererOf({ ...TIMES, ...('text' in how ? saved(how.text) : how) });
    return async () => (await renderer).contentOf(read);
  };
  return { what, usual: 10_000, prepare };
}

function saved(text: string): { readonly template: string } {
  const folder = mkdtempSync(join(tmpdir(), 'synod-bench-'));
  process.once('exit', () => rmSync(folder, { recursive: true }));
  const template = join(folder, 'template');
  writeFileSync(template, text);
  return { template };
}

/** Follows a quiet prefix with `count` keys, and a small one that changes. */
export async function followTwoPrefixes(endpoints: string, count: number) {
  const out = new Output(process.stdout, process.stderr, {});
  const session = new Session({ endpoints }, out, {});
  for (let from = 0; from < count; from += AT_ONCE) {
    const keys = Array.from({ length: AT_ONCE }, (_, at) => `quiet/${from + at}`);
    await Promise.all(keys.map((key) => session.client.put(key, 'value')));
  }
  const mirrored = new MirroredPrefixes(session);
  for (const prefix of ['quiet/', 'busy/'])
    await mirrored.add(
      prefix,
      () => undefined,
      () => undefined,
    );
  const operate = async () => {
    const { revision } = await session.client.put('busy/key', 'value');
    await mirrored.mirrors[1]?.waitFor(revision);
    return mirrored.read();
  };
  return { operate, leave: () => session.close() };
}
