/** Splits long work on the state over several turns of the event loop. */
import type { Pausable } from '../../kv/pausable.ts';
import type { Database } from '../database/database.ts';

/** Maximum keys and value bytes to process per event loop turn. */
const TURN_KEYS = 500;
export const TURN_BYTES = 2 * 1024 * 1024;

/** Runs steps across event loop turns, or synchronously if one suffices. Steps must not throw. */
export function inTurns<Result>(
  database: Pick<Database, 'defer'>,
  steps: Pausable<Result>,
  done: (result: Result) => void,
): void {
  let bytes = 0;
  for (let keys = 0; keys < TURN_KEYS && bytes < TURN_BYTES; keys += 1) {
    const step = steps.next();
    if (step.done === true) return done(step.value);
    bytes += step.value;
  }
  database.defer(() => inTurns(database, steps, done));
}
