/** The exit statuses of the CLI and of the scripts, and errors that carry one. */

export const EXIT = {
  done: 0,
  failed: 1,
  usage: 2,
  noKey: 3,
  conditionFailed: 4,
  /** By none of the attempts, so that it can be repeated. */
  notDone: 5,
  /** It may have happened. */
  unknown: 6,
  notAllowed: 7,
  unhealthy: 8,
} as const;

/** Ends the command with a message for people: what is wrong, and in `hints` what to do. */
export class CommandError extends Error {
  override readonly name = this.constructor.name;
  /** One of `EXIT`, or that of a program that was run. */
  readonly status: number;
  readonly hints: readonly string[];

  constructor(status: number, message: string, hints: readonly string[] = [], cause?: unknown) {
    super(message, { cause });
    this.status = status;
    this.hints = hints;
  }
}

/** The command line, or what it names, is wrong. Nothing was done. */
export class UsageError extends CommandError {
  constructor(message: string, ...hints: readonly string[]) {
    super(EXIT.usage, message, hints);
  }
}
