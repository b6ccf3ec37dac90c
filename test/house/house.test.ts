import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { importCircles, wrongImports } from './imports.ts';
import {
  barrels,
  decisionsByWording,
  forcedCollections,
  hooksOnImport,
  impureImports,
  runTimeV8Flags,
  unsafeTeardowns,
  vagueFolders,
} from './rules.ts';
import { importsOf, readSources } from './source.ts';

const src = readSources('src');
const rest = readSources('scripts', 'test').filter(({ path }) => !path.startsWith('test/house/'));
const all = [...src, ...rest];

describe('the house', () => {
  test('has source files to check', () => expect(src.length).toBeGreaterThan(10));
  test('has no import between folders in the wrong direction', () =>
    expect(wrongImports(all)).toEqual([]));
  test('has no import circle, also of types', () => expect(importCircles(all)).toEqual([]));
  test('keeps packages and Node modules out of the pure folders', () =>
    expect(impureImports(all)).toEqual([]));
  test('has no barrel files', () => expect(barrels(src)).toEqual([]));
  test('never ends a stream or session of HTTP/2 while Node may be reading it', () =>
    expect(unsafeTeardowns(all)).toEqual([]));
  test('sets no V8 flag at run time', () => expect(runTimeV8Flags(all)).toEqual([]));
  test('forces no garbage collection in src', () => expect(forcedCollections(src)).toEqual([]));
  test('decides by codes, not by wording', () => expect(decisionsByWording(src)).toEqual([]));
  test('has no test helper that adds hooks when it is imported', () =>
    expect(hooksOnImport(rest)).toEqual([]));
  test('names folders by subject', () => expect(vagueFolders(all)).toEqual([]));
});

/**
 * Checks links like `[kv/apply.ts](../../src/kv/apply.ts) \`apply\`, \`other\``, which name functions
 * of that file.
 */
describe('docs/internals/write-path.md', () => {
  const page = readFileSync('docs/internals/write-path.md', 'utf8');
  const named = [...page.matchAll(/\]\(\.\.\/\.\.\/([^)]+)\)((?:,? `[#\w]+`)*)/g)];
  const functions = named.flatMap(([, file = '', names = '']) =>
    [...names.matchAll(/`([#\w]+)`/g)].map(([, name = '']) => ({ file, name })),
  );
  test('names files that exist', () => {
    expect(named.length).toBeGreaterThan(20);
    const files = new Set(src.map(({ path }) => path));
    expect(named.map(([, file = '']) => file).filter((file) => !files.has(file))).toEqual([]);
  });
  test.each(functions)('$file has $name', ({ file, name }) => {
    const { text } = src.find(({ path }) => path === file) ?? { text: '' };
    expect(text).toMatch(
      new RegExp(String.raw`^(export function|function|  (static )?)\s*${name}[<(]`, 'm'),
    );
  });
});

const at = (path: string, text: string) => [{ path, text }];

describe('each rule finds what it forbids', () => {
  test.each(['afterAll(close);', 'export const cluster = sharedCluster();'])('%s', (code) =>
    expect(hooksOnImport(at('test/support/a.ts', code))).toHaveLength(1),
  );

  test.each(["reason.startsWith('suspect')", 'IS_SILENT.test(error.detail)'])('%s', (code) =>
    expect(decisionsByWording(at('src/cli/a.ts', code))).toHaveLength(1),
  );

  test.each([
    ['src/kv/a.ts', "import { b } from '../paxos/b.ts';"],
    ['src/paxos/a.ts', "import type { Key } from '../kv/key.ts';"],
    ['src/storage/a.ts', "import {\n  b,\n} from '../replica/b.ts';"],
    ['src/transport/a.ts', "export { c } from '../main.ts';"],
    ['src/config/a.ts', "import { c } from '../storage/c.ts';"],
    ['src/http/a.ts', "import { c } from '../../test/harness/simulator/c.ts';"],
    ['src/storage/a.ts', "const c = await import('../http/c.ts');"],
    ['src/api/a.ts', "import { c } from '../http/c.ts';"],
    ['src/etcd/a.ts', "import type { C } from '../http/c.ts';"],
    ['src/ui/a.tsx', "import { c } from '../kv/c.ts';"],
    ['src/dev/a.ts', "import { c } from '../../scripts/c.ts';"],
    ['scripts/a.ts', "import { c } from '../test/support/c.ts';"],
    ['test/harness/checkers/a.ts', "import { c } from '../torture/c.ts';"],
    ['test/harness/torture/a.ts', "import { c } from './tests/c.ts';"],
    ['src/cellar/a.ts', ''],
  ])('imports: %s %s', (path, text) => expect(wrongImports(at(path, text))).toHaveLength(1));

  test('circles', () => {
    const a = at('src/kv/a.ts', "import { b } from './b.ts';\nimport { c } from './c.ts';");
    const b = at('src/kv/b.ts', "import { c } from './c.ts';");
    const c = at('src/kv/c.ts', "import type { B } from './b.ts';");
    expect(importCircles([...a, ...b])).toEqual([]);
    expect(importCircles([...a, ...b, ...c])).toEqual([
      'src/kv/b.ts -> src/kv/c.ts -> src/kv/b.ts',
    ]);
  });

  test('allowed imports', () => {
    expect(wrongImports(at('src/replica/a.ts', "import { b } from '../kv/b.ts';"))).toEqual([]);
    expect(wrongImports(at('src/main.ts', "import { b } from './http/b.ts';"))).toEqual([]);
  });

  test.each(["import fs from 'node:fs';", "import { z } from 'zod';"])('purity: %s', (text) =>
    expect(impureImports(at('src/paxos/a.ts', text))).toHaveLength(1),
  );

  test.each([
    ['node:http2', 'onTestFinished(() => session.destroy());'],
    ['node:http2', 'this.#session?.close();'],
    ['node:http2', 'streams[0]?.destroy();'],
    ['@grpc/grpc-js', 'client.close();'],
  ])('teardown: %s %s', (name, text) => {
    expect(unsafeTeardowns(at('test/a.ts', `import { a } from '${name}';\n${text}`))).toHaveLength(
      1,
    );
    expect(unsafeTeardowns(at('test/a.ts', text))).toEqual([]);
  });

  test('the other rules', () => {
    expect(barrels(at('src/kv/all.ts', "export * from './a.ts';"))).toHaveLength(1);
    expect(barrels(at('src/kv/all.ts', "export * from './a.ts';\nconst b = 1;"))).toEqual([]);
    expect(runTimeV8Flags(at('src/a.ts', "`v8.setFlagsFromString('--a')`"))).toHaveLength(1);
    expect(forcedCollections(at('src/a.ts', 'globalThis.gc?.();'))).toHaveLength(1);
    expect(vagueFolders(at('src/utils/a.ts', ''))).toHaveLength(1);
  });

  test('imports over several lines', () => {
    expect(importsOf("import a from 'a';\nimport type {\n B,\n} from './b.ts';")).toEqual([
      'a',
      './b.ts',
    ]);
  });
});
