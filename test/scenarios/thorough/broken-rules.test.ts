/**
 * The table of broken rules in docs/learn/paxos.md. Each row is planted in a copy of the core, and
 * the explorer must find it, by the invariant that the row names.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type * as core from '../../harness/explorer/core/core-system.ts';
import { DEFAULT_CORE_SCOPE } from '../../harness/explorer/core/scope.ts';
import type * as explorer from '../../harness/explorer/explorer.ts';
import { importMutant } from '../../support/mutant.ts';
import { type BrokenRule, rulesOf } from '../broken-rules.ts';

type Modules = typeof explorer & typeof core;

const MODULES = [
  '../test/harness/explorer/explorer.ts',
  '../test/harness/explorer/core/core-system.ts',
];
const STORY = /^```text explore\n([^]*?)^```$/m;
const isWriting = process.env['SYNOD_GOLDEN'] === 'write';

/** What `npm run explore -- --slots 1` finds. */
async function explored(rule: BrokenRule): Promise<explorer.FoundViolation | undefined> {
  const { CoreSystem, explore } = await importMutant<Modules>([rule], MODULES, [
    '../test/harness/explorer',
    '../test/harness/checkers',
    'paxos',
    'runtime',
  ]);
  return explore(new CoreSystem({ ...DEFAULT_CORE_SCOPE, slots: 1 })).violation;
}

describe('a broken rule of the course', () => {
  const rules = rulesOf('docs/learn/paxos.md');

  it('is in the table of both languages', () => {
    expect(rules).not.toEqual([]);
    expect(rulesOf('docs/learn/paxos.zh-CN.md')).toEqual(rules);
  });

  it.each(rules)('is found by the explorer: $file, by $invariant', async (rule) => {
    expect((await explored(rule))?.property).toMatch(new RegExp(`^${rule.invariant}\\b`));
  });

  it('leads to the story that the page tells', async () => {
    const [first] = rules;
    const found = first === undefined ? undefined : await explored(first);
    const path = found?.path.map((step, index) => `${index + 1}. ${step}\n`) ?? [];
    const story = `VIOLATED: ${found?.message}\n${path.join('')}`;
    for (const page of ['docs/learn/paxos.md', 'docs/learn/paxos.zh-CN.md']) {
      const text = readFileSync(page, 'utf8');
      const written = text.replace(STORY, `\`\`\`text explore\n${story}\`\`\``);
      if (isWriting) writeFileSync(page, written);
      expect(STORY.exec(isWriting ? written : text)?.[1]).toBe(story);
    }
  });
});
