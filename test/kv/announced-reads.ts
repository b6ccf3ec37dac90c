/**
 * Applies a command as a replica does whose values are all on the disk. It may scan only the range
 * that it has just announced, and use only the values that it has named.
 */
import assert from 'node:assert/strict';
import { commandSteps, type applyCommand } from '../../src/kv/apply-command.ts';
import type { Applying, RangeRead, View } from '../../src/kv/apply-context.ts';
import { UnreadItem } from '../../src/kv/item.ts';
import type { Key } from '../../src/kv/key.ts';

export const applyAnnouncing: typeof applyCommand = (view, command, context, limits) =>
  runAnnouncing(view, (strict) => commandSteps(strict, command, context, limits));

export function runAnnouncing<Result>(view: View, begin: (view: View) => Applying<Result>): Result {
  let announced: RangeRead | undefined;
  const loaded = new Set<Key>();
  const steps = begin({
    item(key) {
      const item = view.item(key);
      if (item === undefined) return undefined;
      const { contentType: _, ...facts } = item;
      return new UnreadItem(facts, item.value.length, () => {
        assert.ok(loaded.has(key), `the value of ${JSON.stringify(key)} was not named`);
        return item;
      });
    },
    scan(range, limit) {
      assert.deepEqual({ range, limit }, announced);
      return view.scan(range, limit);
    },
    isInMemory: (key) => loaded.has(key) || view.item(key) === undefined,
  });
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
    announced = typeof value === 'object' && 'range' in value ? value : undefined;
    if (typeof value === 'object' && 'keys' in value) for (const key of value.keys) loaded.add(key);
  }
}
