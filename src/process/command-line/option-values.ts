/** Parsers for the values of options and arguments, which commander calls. */
import { InvalidArgumentError } from 'commander';

type Parser<Value> = (text: string) => Value;

/** A numeric range. Both bounds are inclusive. */
interface Range {
  readonly min?: number;
  readonly max?: number;
}

export function wholeNumber({
  min = 1,
  max = Number.MAX_SAFE_INTEGER,
}: Range = {}): Parser<number> {
  const range = max === Number.MAX_SAFE_INTEGER ? `${min} or more` : `from ${min} to ${max}`;
  return (text) => {
    const number = Number(text);
    if (/^\d+$/.test(text) && number >= min && number <= max) return number;
    throw new InvalidArgumentError(`It must be a whole number, ${range}.`);
  };
}

export function oneOf<const Value extends string | number>(
  allowed: readonly Value[],
): Parser<Value> {
  return (text) => {
    const found = allowed.find((one) => String(one) === text);
    if (found !== undefined) return found;
    throw new InvalidArgumentError(`It must be one of ${allowed.join(', ')}.`);
  };
}

/** Returns a parser for comma-separated values. */
export function listOf<Value>(parse: Parser<Value>): Parser<readonly Value[]> {
  return (text) => text.split(',').map((one) => parse(one.trim()));
}
