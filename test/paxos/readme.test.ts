import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const textOf = (file: string) => readFileSync(`src/paxos/${file}`, 'utf8');
const page = textOf('README.md');

test('the README links to every file and folder beside it', () => {
  const omitted = readdirSync('src/paxos').filter((name) => !page.includes(`](${name})`));
  expect(omitted).toEqual(['README.md']);
});

test('each function that follows a link is in the linked file', () => {
  const links = [...page.matchAll(/\]\(([^)]+\.ts)\)((?:,? `\w+`)+)/g)];
  const missing = links.flatMap(([, file = '', names = '']) =>
    (names.match(/\w+/g) ?? []).filter((name) => !textOf(file).includes(`function ${name}(`)),
  );
  expect(links.length).toBeGreaterThan(20);
  expect(missing).toEqual([]);
});
