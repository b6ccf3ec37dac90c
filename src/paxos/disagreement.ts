import { AssertionFailed } from '../runtime/assert.ts';

/**
 * Thrown when two different commands are chosen for one slot. The cause is a bug, or a voter whose
 * disk was restored from an old copy. The core must not be stepped again.
 */
export class Disagreement extends AssertionFailed {
  readonly slot: number;

  constructor(slot: number, message: string) {
    super(message);
    this.slot = slot;
  }
}

export function assertAgreed(isSame: boolean, slot: number, message: string): void {
  if (!isSame) throw new Disagreement(slot, message);
}
