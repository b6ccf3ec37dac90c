/** A warning, a reason or a refusal: a code and values for programs, and a text for people. */
import { isObject } from '../runtime/json-object.ts';
import { CATALOGUE } from './catalogue.ts';

export type NoticeCode = keyof typeof CATALOGUE;

export interface Notice {
  /** A `NoticeCode`, unless it comes from a later version. Compare it with `hasCode`. */
  readonly code: string;
  readonly values: Readonly<Record<string, unknown>>;
  readonly text: string;
}

type Value = string | number | Notice | readonly Value[];

/** The names in braces. A quote after the brace begins JSON instead. */
type NamesIn<Text> = Text extends `${string}{${infer Name}}${infer Rest}`
  ? Exclude<Name, `"${string}`> | NamesIn<Rest>
  : never;
type NamesOf<Code extends NoticeCode> = NamesIn<(typeof CATALOGUE)[Code]>;
type BareCode = {
  [Code in NoticeCode]: [NamesOf<Code>] extends [never] ? Code : never;
}[NoticeCode];

/** `text` replaces that of the catalogue, for a caller that has a plural or advice to choose. */
export function notice(code: BareCode): Notice;
export function notice<Code extends NoticeCode>(
  code: Code,
  values: Readonly<Record<NamesOf<Code>, Value>>,
  text?: string,
): Notice;
export function notice(code: NoticeCode, values: Notice['values'] = {}, text?: string): Notice {
  return { code, values, text: text ?? filled(CATALOGUE[code], (name) => inEnglish(values[name])) };
}

export function filled(template: string, textOf: (name: string) => string): string {
  return template.replaceAll(/\{(\w+)\}/g, (_, name: string) => textOf(name));
}

function inEnglish(value: unknown): string {
  if (Array.isArray(value)) return value.map(inEnglish).join(', ') || 'none';
  return isNotice(value) ? value.text : String(value);
}

/** Adds a second fact to a notice, which keeps its code. */
export function withNote({ code, text, values }: Notice, note: Notice): Notice {
  return { code, values: { ...values, note }, text: `${text}; ${note.text}` };
}

export function isNotice(value: unknown): value is Notice {
  if (!isObject(value)) return false;
  return typeof value.code === 'string' && typeof value.text === 'string' && isObject(value.values);
}

/** Whether the notice, or any in the list, has one of these codes. */
export function hasCode(
  notices: Notice | readonly Notice[] | undefined,
  ...codes: readonly NoticeCode[]
): boolean {
  return [notices].flat().some((one) => codes.some((code) => code === one?.code));
}

export function textsOf(notices: readonly Notice[]): string[] {
  return notices.map(({ text }) => text);
}

/** How an event or an outcome gives its reason. */
export interface Reasoned {
  readonly reason: string;
  readonly reasonCode: Notice;
}

export interface Refusal extends Reasoned {
  readonly type: 'refused';
}

export function because(reasonCode: Notice): Reasoned {
  return { reason: reasonCode.text, reasonCode };
}

export function refusal(reasonCode: Notice): Refusal {
  return { type: 'refused', ...because(reasonCode) };
}

export function reasonFields(notices: readonly Notice[]) {
  return { reasons: textsOf(notices), reasonCodes: [...notices] };
}

export function warningFields(notices: readonly Notice[]) {
  return { warnings: textsOf(notices), warningCodes: [...notices] };
}
