/** An error that indicates a bug in Synod. The replica must stop, since its state is invalid. */
export class AssertionFailed extends Error {
  override readonly name = 'AssertionFailed';
}

/** Checks an invariant, which `message` names. Assertions stay on in production. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionFailed(message);
}

/** Stands after `??` where a value must exist, and a default would hide a bug. */
export function missing(what: string): never {
  throw new AssertionFailed(`${what} is missing`);
}

/** Ends every `switch` over a union, so that a forgotten variant does not compile. */
export function unreachable(value: never): never {
  throw new AssertionFailed(`unreachable: ${JSON.stringify(value)}`);
}
