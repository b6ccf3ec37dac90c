/** An error that indicates a bug in Synod. The replica must stop, since its state is invalid. */
export class AssertionFailed extends Error {
  override readonly name = 'AssertionFailed';
}

/** Checks an invariant, which `message` names. Assertions stay on in production. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionFailed(message);
}

/** Ends every `switch` over a union, so that a forgotten variant does not compile. */
export function unreachable(value: never): never {
  throw new AssertionFailed(`unreachable: ${JSON.stringify(value)}`);
}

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
