/**
 * Runtime argument checks, for JavaScript callers that have no compiler. Values are never coerced
 * by guessing, and no option is ignored. Range checks are left to the server.
 */
import { textOf } from './bytes.ts';

export interface Kind {
  /** Describes the expected type, for the error message "... must be ...". */
  readonly wanted: string;
  readonly accepts: (value: unknown) => boolean;
}

/** The runtime type check for each option. */
export type Kinds<Options = Record<string, unknown>> = Readonly<Record<keyof Options, Kind>>;

export function kind(wanted: string, accepts: Kind['accepts']): Kind {
  return { wanted, accepts };
}

/** Returns the class tag. Unlike `instanceof`, it works across frames and in Jest's sandbox. */
function classOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return classOf(value) === 'Object';
}

export function isBytes(value: unknown): value is Uint8Array {
  return classOf(value) === 'Uint8Array';
}

/** Accepts strings without lone surrogates, which UTF-8 cannot encode. */
export function isText(value: unknown): value is string {
  return typeof value === 'string' && !/\p{Surrogate}/u.test(value);
}

/** Accepts numbers, and also digit strings, as they come from the environment or a URL. */
export function isNumeric(value: unknown): boolean {
  if (typeof value === 'string') return /^[-+]?\d+$/.test(value);
  return typeof value === 'bigint' || Number.isFinite(value);
}

/** Whether a value can be used as a name in a URL: a string, a number or a UTF-8 Buffer. */
function isName(value: unknown): boolean {
  if (!isBytes(value)) return isText(value) || isNumeric(value);
  return String(value) === textOf(value) && !textOf(value).includes('\uFFFD');
}

export const TEXT = kind('a string', isText);
export const NAME = kind('a string', isName);
export const NUMBER = kind('a number', isNumeric);
export const FINITE = kind('a number', Number.isFinite);
export const WHOLE = kind('a whole number', Number.isInteger);
export const FUNCTION = kind('a function', (value) => typeof value === 'function');
export const KEY = kind('a string or a Uint8Array', (value) => isText(value) || isBytes(value));
export const VALUE = kind(
  'a string or a Uint8Array (putJson and JSON.stringify take other values)',
  (value) => KEY.accepts(value) || /^(Shared)?ArrayBuffer$/.test(classOf(value)),
);

export function oneOf(...words: readonly string[]): Kind {
  return kind(`one of ${words.join(' ')}`, (value) => words.some((word) => word === value));
}

/** Throws a `TypeError` on a mismatch. `what` starts the message, such as `put: the value`. */
export function check(what: string, value: unknown, { accepts, wanted }: Kind): void {
  if (!accepts(value)) throw new TypeError(`${what} must be ${wanted}, not ${described(value)}`);
}

/** An option that is `undefined` counts as absent. */
export function checkOptions(call: string, options: unknown, kinds: Kinds, noun = 'option'): void {
  const names = Object.keys(kinds);
  if (!isRecord(options)) {
    const wanted = `an object with ${names.join(', ')}`;
    throw new TypeError(`${call}: expected ${wanted}, not ${described(options)}`);
  }
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined) continue;
    const known = Object.hasOwn(kinds, name) ? kinds[name] : undefined;
    if (known === undefined) {
      const all = `The ${noun}s are ${names.join(', ')}`;
      throw new TypeError(`${call}: unknown ${noun} "${name}"${adviceFor(name, names)}. ${all}`);
    }
    check(`${call}: ${name}`, value, known);
  }
}

/** Maps option names from etcd, Consul and Redis to ours, for hints in error messages. */
const FOREIGN: readonly (readonly [RegExp, string])[] = [
  [/^(ifnotexists|nx)$/i, 'ifAbsent: true'],
  [/^(ifabsent|ifnotexists|nx)$/i, 'ifRevision: 0'],
  [/^(cas|ifmatch|(mod)?revision)$/i, 'ifRevision'],
  [/^(ex|px|expir.*)$/i, 'ttlMs'],
  [/^((start|from)?revision|index)$/i, 'since'],
  [/^compare$/i, 'if'],
  [/^success$/i, 'then'],
  [/^failure$/i, 'else'],
];

function adviceFor(name: string, names: readonly string[]): string {
  const stem = name.toLowerCase().replaceAll('_', '');
  const foreign = FOREIGN.filter(([words]) => words.test(stem)).map(([, ours]) => ours);
  const right =
    foreign.find((ours) => names.includes(ours.replace(/:.*/, ''))) ??
    names.find((one) => [stem, `${stem}ms`].includes(one.toLowerCase()));
  if (right === undefined) return '';
  return `; use ${right}${right.endsWith('Ms') ? ', in milliseconds' : ''}`;
}

/** Describes a value for an error message. Never quotes a string, which may be a secret. */
function described(value: unknown): string {
  if (typeof value === 'string') {
    return isText(value) ? 'this string' : 'text that is not valid Unicode (half a surrogate pair)';
  }
  if (typeof value === 'number' || typeof value === 'boolean') return `${value}`;
  if (value === undefined || value === null) return String(value);
  return `a value of type ${classOf(value)}`;
}

/**
 * Serializes to JSON. Throws on values that `JSON.stringify` would destroy, at any depth. A value
 * with `toJSON`, such as a `Date` or a `Buffer`, has chosen its own form. `call` starts the message.
 */
export function jsonOf(value: unknown, call = 'putJson'): string {
  const refuse = (what: string, name: string, advice: string): never => {
    const place = name === '' ? '' : ` (in "${name}")`;
    throw new TypeError(`${call}: ${what} cannot be written as JSON${place}: ${advice}`);
  };
  const convert = 'convert it to a string, an array or a plain object';
  function checked(this: Readonly<Record<string, unknown>>, name: string, part: unknown): unknown {
    if (part === null && classOf(this[name]) === 'Date') {
      refuse('an invalid Date', name, 'use null for a missing date');
    }
    if (isLostInJson(part, Array.isArray(this))) {
      const advice = VALUE.accepts(part) ? 'store bytes with put, or as base64' : convert;
      refuse(described(part), name, advice);
    }
    return part;
  }
  return JSON.stringify(value, checked) ?? refuse(described(value), '', convert);
}

function isLostInJson(value: unknown, isElement: boolean): boolean {
  if (typeof value === 'number') return !Number.isFinite(value);
  // An object leaves these out, as it should with its methods. An array would get a `null`.
  if (typeof value === 'function' || typeof value === 'symbol') return isElement;
  if (typeof value !== 'object' || value === null) return typeof value === 'bigint';
  const type = classOf(value);
  if (/^(Object|Array|String|Number|Boolean)$/.test(type)) return false;
  if (ArrayBuffer.isView(value) || /^(Map|Set|Promise)$/.test(type)) return true;
  // Built-in classes, such as `RegExp`, `Error` and `Blob`, hide their content and become `{}`.
  return Object.keys(value).length === 0;
}

/** Validates one argument. `call` is the method's name, for the error message. */
export type Check = (call: string, value: unknown) => void;

export function argument(what: string, wanted: Kind): Check {
  return (call, value) => check(`${call}: ${what}`, value, wanted);
}

/** Checks an options object. The object and all of its fields are optional. */
export function options(kinds: Kinds, noun?: string): Check {
  return (call, value = {}) => checkOptions(call, value, kinds, noun);
}

export function fields(required: Kinds, optional: Kinds = {}): Check {
  return (call, value) => {
    checkOptions(call, value, { ...required, ...optional }, 'field');
    for (const [name, wanted] of Object.entries(required)) {
      check(`${call}: ${name}`, isRecord(value) ? value[name] : undefined, wanted);
    }
  };
}

/** For a delete. A bound that is `undefined`, as from an unset variable, would widen its range. */
export function checkBounds(call: string, range: unknown): void {
  for (const [name, value] of Object.entries(isRecord(range) ? range : {})) {
    if (value !== undefined || !/^(?:prefix|start|end)(?:64)?$/.test(name)) continue;
    throw new TypeError(
      `${call}: ${name} is undefined: give it a value, or leave it out to delete without that bound`,
    );
  }
}
