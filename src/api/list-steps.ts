/** Work on long lists that can be interrupted (turns.ts). */
import type { Steps } from './turns.ts';

const STEP_ITEMS = 256;

export function* mapInSteps<From, To>(
  list: readonly From[],
  convert: (one: From) => To | undefined,
): Steps<To[]> {
  const converted: To[] = [];
  let count = 0;
  for (const one of list) {
    const result = convert(one);
    if (result !== undefined) converted.push(result);
    count += 1;
    if (count % STEP_ITEMS === 0) yield;
  }
  return converted;
}
