/**
 * The example of a trace in docs/internals/histories.md, its drawing, and the events that the page
 * names.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { drawLanes } from '../../trace/lanes.ts';
import { REPLICA_FACTS, WORLD_FACTS } from '../../trace/trace-event.ts';
import { parseTrace } from '../../trace/trace-file.ts';

const PAGE = readFileSync('docs/internals/histories.md', 'utf8');

function block(opening: string): string {
  const parts = PAGE.split(`\`\`\`${opening}\n`);
  expect(parts).toHaveLength(2);
  return parts[1]?.split('```')[0] ?? '';
}

test('the example is a trace, and is drawn as the page shows it', () => {
  const { replicas, trace } = parseTrace(block('jsonl trace'));
  const lines = drawLanes(trace, {
    replicas,
    width: undefined,
    maxLines: undefined,
    isComplete: false,
  });
  expect(`${lines.join('\n')}\n`).toBe(block('text trace'));
});

test('the page names every event of a replica and of the world', () => {
  for (const fact of [...REPLICA_FACTS, ...WORLD_FACTS]) expect(PAGE).toContain(`\`${fact}\``);
});
