import type { StoreReader } from '../../src/storage/state/state.ts';

/** A state that has only what the test gives it. */
export function fakeStore(parts: Partial<StoreReader> = {}): StoreReader {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- using any other part fails the test
  return parts as StoreReader;
}
