/**
 * What the documentation refers to exists: files, headings, paths in the text, and npm scripts.
 * Only links within the project are checked, so the test needs no network.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ORDER } from './imports.ts';
import { readSources } from './source.ts';

const PAGES = [
  ...readdirSync('.').filter((name) => /^(README.*|CONTRIBUTING)\.md$/.test(name)),
  ...readdirSync('docs', { recursive: true, encoding: 'utf8' }).map((name) => join('docs', name)),
  'src/paxos/README.md',
].filter((page) => page.endsWith('.md'));

const { scripts }: { readonly scripts: Readonly<Record<string, string>> } = JSON.parse(
  readFileSync('package.json', 'utf8'),
);

function withoutCode(text: string): string {
  return text.replaceAll(/^( *)```[^]*?^\1```$/gm, '').replaceAll(/`[^`\n]*`/g, 'code');
}

/** The anchors that GitHub gives to the headings of a page. */
function anchorsOf(text: string): ReadonlySet<string> {
  const anchors = new Set<string>();
  for (const [, heading = ''] of text.replaceAll(/^```[^]*?^```$/gm, '').matchAll(/^#+ (.+)$/gm)) {
    const name = heading
      .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(' ', '-');
    let anchor = name;
    for (let number = 1; anchors.has(anchor); number += 1) anchor = `${name}-${number}`;
    anchors.add(anchor);
  }
  return anchors;
}

function isBroken(page: string, link: string): boolean {
  const [path = '', anchor] = link.split('#');
  const file = path === '' ? page : normalize(join(dirname(page), path));
  if (!existsSync(file)) return true;
  if (anchor === undefined || !file.endsWith('.md')) return false;
  return !anchorsOf(readFileSync(file, 'utf8')).has(decodeURIComponent(anchor));
}

describe.each(PAGES)('%s', (page) => {
  const text = readFileSync(page, 'utf8');

  test('has no broken link', () => {
    const links = [...withoutCode(text).matchAll(/\]\(([^)\s]+)\)/g)].map(([, link = '']) => link);
    const local = links.filter((link) => !/^(https?|mailto):/.test(link));
    expect(local.filter((link) => isBroken(page, link))).toEqual([]);
  });

  test('names paths and npm scripts that exist', () => {
    const paths = [...text.matchAll(/`((?:src|test|scripts|docs|config)\/[\w./-]+)`/g)];
    const missing = paths.map(([, path = '']) => path).filter((path) => !existsSync(path));
    // The course asks the reader to write a scenario.
    expect(missing.filter((path) => !path.endsWith('/mine.txt'))).toEqual([]);
    const commands = [...text.matchAll(/npm run (?:--silent )?([a-z][\w:-]*)/g)];
    const unknown = commands.filter(([, name = '']) => !Object.hasOwn(scripts, name));
    expect(unknown.map(([command]) => command)).toEqual([]);
  });
});

test('the index names every page of the docs', () => {
  const index = readFileSync('docs/README.md', 'utf8');
  const pages = PAGES.flatMap((page) => /^docs\/(.+\/.+)/.exec(page)?.[1] ?? []);
  expect(pages.length).toBeGreaterThan(20);
  expect(pages.filter((page) => !index.includes(`](${page})`))).toEqual([]);
});

test('anchors are those of GitHub', () => {
  const text =
    '# Was `a_b`: so?\n## A [link](b.md)\n## 活锁，再来\n# Was `a_b`: so?\n```\n# no\n```\n';
  expect([...anchorsOf(text)]).toEqual(['was-a_b-so', 'a-link', '活锁再来', 'was-a_b-so-1']);
});

test('CONTRIBUTING lists the folders of src in the order in which they may import', () => {
  const rows = readFileSync('CONTRIBUTING.md', 'utf8').matchAll(/^\| `(src\/\w+)` /gm);
  const folders = ORDER.filter((folder) => folder.startsWith('src/'));
  expect([...rows].map(([, folder]) => folder)).toEqual(folders);
});

test('messages and comments name pages that exist', () => {
  const named = readSources('src', 'scripts', 'test/harness').flatMap(({ path, text }) =>
    [...text.matchAll(/\bdocs\/[\w./-]+\.md/g)].map(([page]) => ({ path, page })),
  );
  expect(named.length).toBeGreaterThan(20);
  expect(named.filter(({ page }) => !existsSync(page))).toEqual([]);
});
