/** Checks and repairs the state of an engine that serves no replica (kv/soundness). */
import { isInRange } from '../../kv/key-range.ts';
import type { Flaw, Records } from '../../kv/soundness/repair-draft.ts';
import { type CheckOptions, checkState } from '../../kv/soundness/state-check.ts';
import type { Engine } from '../engine/engine.ts';
import { replaceItems } from './new-state.ts';

export function flawsOf(engine: Engine): readonly Flaw[] {
  return checkState(recordsOf(engine)).flaws;
}

/** Returns what it has repaired. The caller flushes the engine. */
export function repairState(engine: Engine, options?: CheckOptions): readonly Flaw[] {
  const { changes, flaws } = checkState(recordsOf(engine), options);
  if (changes.size > 0) replaceItems(engine, engine.meta, changes);
  return flaws;
}

export function recordsOf(engine: Engine): Records {
  const { revision, timeMs, timers, waiting } = engine;
  const { writes } = waiting;
  return {
    revision,
    timeMs,
    timers,
    item: (key) => (writes.has(key) ? writes.get(key) : engine.itemToReplace(key)),
    *keys(range) {
      for (const key of engine.keysNow(range)) if (!writes.has(key)) yield key;
      for (const [key, item] of writes) if (item !== undefined && isInRange(key, range)) yield key;
    },
  };
}
