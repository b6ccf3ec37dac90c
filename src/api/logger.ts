/**
 * The log, as the server sees it. An error is written with its message and stack only under the
 * name `err`; under any other name it would become `{}`. So the types allow it nowhere else.
 */

/** An `Error`, and whatever may be one, is `never`. */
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

/** For fields that are passed on before they are logged. */
export type LogFields = Readonly<
  Record<string, string | number | boolean | null | undefined | readonly number[]>
>;

type Level = 'debug' | 'info' | 'warn' | 'error' | 'fatal';

export interface Logger extends Readonly<Record<Level, WriteLine & ((text: string) => void)>> {
  level: string;
  isLevelEnabled(level: Level): boolean;
  /** The same log with a level of its own. */
  child(fields: object, options: { readonly level: string }): Logger;
}
