/**
 * Gives each distinct value a number, counted from 0. States hold these numbers instead of large
 * values that occur in many states.
 */
export class Interner<Value> {
  readonly #identityOf: (value: Value) => string;
  readonly #numbers = new Map<string, number>();
  readonly #values: Value[] = [];

  /** Two values must have the same name if and only if they are equal. */
  constructor(identityOf: (value: Value) => string) {
    this.#identityOf = identityOf;
  }

  get size(): number {
    return this.#values.length;
  }

  numberOf(value: Value): number {
    const name = this.#identityOf(value);
    const known = this.#numbers.get(name);
    if (known !== undefined) return known;
    const number = this.#values.length;
    this.#numbers.set(name, number);
    this.#values.push(value);
    return number;
  }

  valueOf(number: number): Value {
    const value = this.#values[number];
    if (value === undefined) throw new Error(`nothing has the number ${number}`);
    return value;
  }
}
