/**
 * Generators that cover their whole type. With `fc.record`, a forgotten optional field or variant
 * still compiles, and is then never tested. With these, it is a type error.
 */
import * as fc from 'fast-check';

interface Optional<T> {
  readonly optional: fc.Arbitrary<T>;
}

type Shape<T> = {
  readonly [Name in keyof T]-?: undefined extends T[Name]
    ? Optional<Exclude<T[Name], undefined>>
    : fc.Arbitrary<T[Name]>;
};

type Variant<T, Type> = T extends { readonly type: infer Types }
  ? Type extends Types
    ? Omit<T, 'type'>
    : never
  : never;

export function optional<T>(arbitrary: fc.Arbitrary<T>): Optional<T> {
  return { optional: arbitrary };
}

export function fields<T>(shape: NoInfer<Shape<T>>): fc.Arbitrary<T>;
export function fields(shape: object): fc.Arbitrary<unknown> {
  return recordOf(shape);
}

/** A union, given as the fields of each `type`. */
export function variants<T extends { readonly type: string }>(shapes: {
  readonly [Type in T['type']]: Shape<Variant<T, Type>>;
}): fc.Arbitrary<T>;
export function variants(shapes: object): fc.Arbitrary<unknown> {
  return fc.oneof(
    ...Object.entries(shapes).map(([type, shape]) =>
      recordOf({ type: fc.constant(type), ...shape }),
    ),
  );
}

function recordOf(shape: object): fc.Arbitrary<unknown> {
  const entries = Object.entries(shape);
  const model = Object.fromEntries(entries.map(([name, one]) => [name, one.optional ?? one]));
  const requiredKeys = entries.flatMap(([name, one]) => ('optional' in one ? [] : name));
  return fc.record(model, { requiredKeys, noNullPrototype: true });
}
