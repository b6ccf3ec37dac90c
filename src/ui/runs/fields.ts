/** Type-checked accessors for the JSON fields of one trace line. */
import type { Language } from '../../course/engine/words.ts';

/** An error that explains why a trace file cannot be opened. */
export class TraceError extends Error {
  override readonly name = 'TraceError';
  readonly text: Readonly<Record<Language, string>>;

  constructor(english: string, chinese: string) {
    super(english);
    this.text = { en: english, 'zh-CN': chinese };
  }
}

export type Fields = Readonly<Record<string, unknown>>;

export function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function textIn(fields: Fields, name: string): string {
  const value = fields[name];
  if (typeof value !== 'string') throw invalid(name);
  return value;
}

export function optionalTextIn(fields: Fields, name: string): string | undefined {
  return fields[name] === undefined ? undefined : textIn(fields, name);
}

export function numberIn(fields: Fields, name: string): number {
  const value = fields[name];
  if (typeof value !== 'number' || !Number.isFinite(value) || value < 0) throw invalid(name);
  return value;
}

export function wordIn<const Word>(fields: Fields, name: string, words: readonly Word[]): Word {
  const word = words.find((one) => one === fields[name]);
  if (word === undefined) throw invalid(name);
  return word;
}

export function fieldsIn(fields: Fields, name: string): Fields {
  const value = fields[name];
  if (!isFields(value)) throw invalid(name);
  return value;
}

/** Reads an array field. A missing field counts as an empty array. */
export function listIn<Item>(
  fields: Fields,
  name: string,
  isItem: (item: unknown) => item is Item,
): readonly Item[] {
  const value = fields[name] ?? [];
  if (!Array.isArray(value) || !value.every(isItem)) throw invalid(name);
  return value;
}

export function invalid(name: string): TraceError {
  return new TraceError(`"${name}" is missing or not valid.`, `字段“${name}”缺失或无效。`);
}
