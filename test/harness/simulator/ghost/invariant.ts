/** The error that ends a run at the first violated invariant. */
import { AssertionFailed } from '../../../../src/runtime/assert.ts';

/** A label at the beginning of a message, for example `I4`, `L3` or `P1a`. */
const LABEL = /^[A-Z]\d+[a-z]?/;

export class InvariantViolation extends Error {
  override readonly name = 'InvariantViolation';
  /** The label of the violated rule, for example `I4`, `L3` or `P1a`. */
  readonly invariant: string;
  /** The same for all failures of one kind, for example `I1: agreement`. */
  readonly rule: string;
  readonly detail: string;

  /**
   * `rule` begins with its label. Anything else, such as an assertion without a label, counts as
   * I25.
   */
  constructor(rule: string, detail: string, options?: { readonly cause: unknown }) {
    super(detail === '' ? rule : `${rule} (${detail})`, options);
    this.invariant = LABEL.exec(rule)?.[0] ?? 'I25';
    this.rule = rule;
    this.detail = detail;
  }
}

export function violate(rule: string, detail: string): never {
  throw new InvariantViolation(rule, detail);
}

/** If the detail is expensive to build, test the condition first and call `violate`. */
export function check(condition: boolean, rule: string, detail: string): void {
  if (!condition) violate(rule, detail);
}

/**
 * Converts any error that a world throws. A failed assertion of the product counts under its own
 * label.
 */
export function violationOf(error: unknown): InvariantViolation | Unfinished {
  if (error instanceof InvariantViolation || error instanceof Unfinished) return error;
  const cause = { cause: error };
  if (error instanceof AssertionFailed) return new InvariantViolation(error.message, '', cause);
  return new InvariantViolation('I25: the product throws no error', String(error), cause);
}

/** Ends a run early, after the requested number of events. Every invariant held so far. */
export class Unfinished extends Error {
  override readonly name = 'Unfinished';
}
