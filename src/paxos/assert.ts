/** A bug in Synod. The replica must stop instead of continuing from an impossible state. */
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
 * Two commands for one slot. Besides a bug, a quorum can cause this if one of its disks was reset to
 * an old copy. The core must not be stepped again.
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
