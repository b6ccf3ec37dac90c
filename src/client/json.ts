/** Typed accessors for response JSON. They throw on anything that does not match the API. */
import { SynodError } from './errors.ts';

export type JsonObject = Readonly<Record<string, unknown>>;

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function objectOf(value: unknown): JsonObject {
  return isObject(value) ? value : refuse('an object', value);
}

export function numberIn(object: JsonObject, name: string): number {
  const value = object[name];
  return typeof value === 'number' ? value : refuse(`a number in "${name}"`, value);
}

export function textIn(object: JsonObject, name: string): string {
  const value = object[name];
  return typeof value === 'string' ? value : refuse(`a string in "${name}"`, value);
}

export function listIn(object: JsonObject, name: string): readonly unknown[] {
  const value = object[name];
  return Array.isArray(value) ? value : refuse(`a list in "${name}"`, value);
}

function refuse(expected: string, value: unknown): never {
  throw wrongResponse(`expected ${expected}, but found ${JSON.stringify(value) ?? 'nothing'}`);
}

/** The error for a successful but malformed response. A write may still have been applied. */
export function wrongResponse(detail: string): SynodError {
  return new SynodError({
    code: 'wrong_answer',
    detail: `the response is not from Synod: ${detail}`,
    outcome: 'unknown',
    retryable: false,
  });
}
