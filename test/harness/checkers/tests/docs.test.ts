/** Runs the examples of docs/internals/histories.md. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { checkBank } from '../bank/bank.ts';
import { checkCounter } from '../counter.ts';
import { parseHistory } from '../history.ts';
import { checkHistory } from '../linearizability/check.ts';
import { mapModel } from '../linearizability/map.ts';
import { registerModel } from '../linearizability/register.ts';
import { textModel } from '../linearizability/text.ts';
import { checkLock } from '../locks/lock.ts';
import { parseEdnLog } from '../recordings/edn-log.ts';
import { parseJepsenLog } from '../recordings/jepsen-log.ts';
import { checkSet } from '../set.ts';
import { checkStaleness } from '../staleness/staleness.ts';
import { checkWatch } from '../watch/watch.ts';

const text = readFileSync(
  new URL('../../../../docs/internals/histories.md', import.meta.url),
  'utf8',
);
const BLOCK = /^```(?:jsonl|log|edn) ([\w-]+) ((?:not )?linearizable|passed|failed)\n(.*?)^```$/gms;
const blocks = [...text.matchAll(BLOCK)].map(([, model = '', expected = '', example = '']) => {
  return [model, expected, example] as const;
});

const CHECKS = new Map<string, (example: string) => { readonly type: string }>([
  ['register', (example: string) => checkHistory(parseHistory(example), registerModel)],
  ['map', (example: string) => checkHistory(parseHistory(example), mapModel)],
  ['etcd-register', (example: string) => checkHistory(parseJepsenLog(example), registerModel)],
  ['kv', (example: string) => checkHistory(parseEdnLog(example), textModel)],
  ['set', (example: string) => checkSet(parseHistory(example))],
  ['counter', (example: string) => checkCounter(parseHistory(example))],
  ['bank', (example: string) => checkBank(parseHistory(example))],
  ['lock', (example: string) => checkLock(parseHistory(example))],
  ['watch', (example: string) => checkWatch(parseHistory(example))],
  ['staleness', (example: string) => checkStaleness(parseHistory(example))],
]);

it.each(blocks)('the example of %s is %s, as documented', (model, expected, example) => {
  const type = CHECKS.get(model)?.(example).type;
  expect(type).toBe(expected === 'not linearizable' ? 'notLinearizable' : expected);
});

it('has an example of every model and every verdict', () => {
  expect(new Set(blocks.map(([model]) => model))).toEqual(new Set(CHECKS.keys()));
  expect(new Set(blocks.map(([, expected]) => expected)).size).toBe(4);
});

it('shows an explanation exactly as the checker prints it', () => {
  const [, stale] = blocks;
  const [finding = ''] = checkHistory(parseHistory(stale?.[2] ?? ''), registerModel).findings;
  const shown = /^```text\n(.*?)\n```$/ms.exec(text)?.[1];
  expect(finding.split('\n').slice(0, 4).join('\n')).toBe(shown);
});
