/**
 * The server's logger interface. An error is logged with its message and stack only in the field
 * `err`. In any other field it would be logged as `{}`, so the types forbid that.
 */

/** Maps `Error`, and any type that could hold one, to `never`. */
type Plain<Value> = unknown extends Value
  ? never
  : Value extends Error
    ? never
    : Value extends object
      ? { readonly [Name in keyof Value]: Plain<Value[Name]> }
      : Value;

type Checked<Fields> = {
  readonly [Name in keyof Fields]: Name extends 'err' ? unknown : Plain<Fields[Name]>;
};

export type WriteLine = <Fields extends object>(
  fields: Fields & Checked<Fields>,
  text: string,
) => void;

/** The type of log fields that are passed around before they are logged. */
export type LogFields = Readonly<
  Record<string, string | number | boolean | null | undefined | readonly number[]>
>;

type Level = 'debug' | 'info' | 'warn' | 'error' | 'fatal';

export interface Logger extends Readonly<Record<Level, WriteLine & ((text: string) => void)>> {
  level: string;
  isLevelEnabled(level: Level): boolean;
  child(fields: object): Logger;
}

/** Logs a log level change at the more verbose of the two levels, so that it is visible. */
export function setLogLevel(logger: Logger, level: string, cause: string): void {
  const text = `${cause}: the log level is now ${level}`;
  const wasShown = logger.isLevelEnabled('info');
  if (wasShown) logger.info(text);
  logger.level = level;
  if (!wasShown) logger.info(text);
}
