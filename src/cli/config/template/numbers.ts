/** Sorts and calculates by the value of a number, however it is written and however long it is. */
import { toValue } from 'liquidjs';
import { exact, INTEGER, Literal, NUMBER, signOf } from './literal.ts';

export const ARITHMETIC =
  /^(?:plus|minus|times|divided_by|modulo|abs|ceil|floor|round|at_least|at_most)$/;
const FOR_INTEGERS: Readonly<Record<string, (a: bigint, b: bigint) => bigint>> = {
  plus: (a, b) => a + b,
  minus: (a, b) => a - b,
  times: (a, b) => a * b,
};

/** `inFloats` is Liquid's own filter. */
export function calculate(
  name: string,
  operands: readonly unknown[],
  inFloats: (operands: readonly unknown[]) => unknown,
): unknown {
  const texts = operands.map((one) => (Literal.scalarJson(one) ?? String(exact(one))).trim());
  const [[a = '', b = ''], operation] = [texts, FOR_INTEGERS[name]];
  if (operation !== undefined && INTEGER.test(a) && INTEGER.test(b)) {
    const digits = String(operation(BigInt(a), BigInt(b)));
    return Number.isSafeInteger(Number(digits)) ? Number(digits) : new Literal(digits, digits);
  }
  return inFloats(
    texts.map((text, at) => (NUMBER.test(text) ? exact(Number(text)) : operands[at])),
  );
}

/** Text that is a number, as the number that a file would have given. */
export function asNumber(value: unknown): unknown {
  return typeof value === 'string' && NUMBER.test(value.trim())
    ? new Literal(value, value.trim())
    : value;
}

/** Two texts are equal only letter by letter: `1.10` and `1.1` may be versions. */
export function isSameNumber(a: unknown, b: unknown): boolean {
  const [text, other] = typeof a === 'string' ? [a, b] : [b, a];
  if (typeof text !== 'string' || typeof other !== 'number') return false;
  const number = asNumber(text);
  return number instanceof Literal && number.equals(other);
}

/** Sorts `items` by their `keys`: first numbers, then text, then nil. */
export function sortedBy(
  items: readonly unknown[],
  keys: readonly unknown[],
  ignoresCase: boolean,
): unknown[] {
  const rows = keys.map((key, at) => {
    const json = typeof key === 'number' ? String(key) : (Literal.scalarJson(key) ?? '');
    const [item, text] = [items[at], String(key)];
    if (NUMBER.test(json))
      return { item, rank: 0, by: INTEGER.test(json) ? BigInt(json) : Number(json) };
    const rank = (toValue(key) ?? null) === null ? 2 : 1;
    return { item, rank, by: ignoresCase ? text.toLowerCase() : text };
  });
  return rows
    .toSorted((a, b) => a.rank - b.rank || signOf(a.by, b.by) || 0)
    .map(({ item }) => item);
}
