/** The rate limits of a token or user, as form fields and as table columns. */
import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';
import type { Rates, RatesChange } from '../../client/routes/auth.ts';
import { parseCount, parseLimit, parseSize } from '../app/amounts.ts';
import { Field } from '../app/field.tsx';
import { texts } from '../app/language.ts';
import { countText } from '../kit/figures.tsx';
import { sizeText } from '../../runtime/size-text.ts';

const TEXT = texts(
  {
    ratePerSecond: 'Requests a second',
    bytesPerSecond: 'Written bytes a second',
    hint: 'To each replica. Leave it empty for no limit.',
    problems: {
      ratePerSecond:
        'Enter a whole number from 1 to 1,000,000, or nothing. A comma only groups thousands.',
      bytesPerSecond:
        'Enter a size such as 100,000 or 1.5 MiB, or nothing. A comma only groups thousands, and at most two digits follow a point.',
    },
    unlimited: 'no limit',
  },
  {
    ratePerSecond: '每秒请求上限',
    bytesPerSecond: '每秒写入字节上限',
    hint: '按副本分别计算，留空表示不限。',
    problems: {
      ratePerSecond: '请输入 1 到 1,000,000 之间的整数，或留空。逗号只能用作千位分隔符。',
      bytesPerSecond:
        '请输入字节数（例如 100,000 或 1.5 MiB），或留空。逗号只能用作千位分隔符，小数最多两位。',
    },
    unlimited: '不限',
  },
);

const LIMITS = [
  { name: 'ratePerSecond', parse: parseCount, max: 1_000_000, format: countText },
  { name: 'bytesPerSecond', parse: parseSize, max: 10 ** 15 - 1, format: sizeText },
] as const;

type TypedRates = Readonly<Record<keyof Rates, string>>;

export function typedRates({ bytesPerSecond, ratePerSecond }: Rates = {}): TypedRates {
  return { ratePerSecond: `${ratePerSecond ?? ''}`, bytesPerSecond: `${bytesPerSecond ?? ''}` };
}

/** `null` is no limit, and `undefined` is invalid. The load table ends its rates with `/s`. */
function rateOf(
  text: string,
  { max, parse }: Pick<(typeof LIMITS)[number], 'max' | 'parse'>,
): number | null | undefined {
  const rate = parseLimit(text, (amount) => parse(amount.replace(/\/s\s*$/, '')));
  return typeof rate === 'number' && (rate < 1 || rate > max) ? undefined : rate;
}

/** Returns `undefined` if a field is invalid. */
export function parseRates(typed: TypedRates): Rates | undefined {
  const rates = LIMITS.map((limit) => [limit.name, rateOf(typed[limit.name], limit)] as const);
  if (rates.some(([, rate]) => rate === undefined)) return undefined;
  return Object.fromEntries(rates.map(([name, rate]) => [name, rate ?? undefined]));
}

/** Only the rates that the user has changed, so that the changes of others stay. */
export function changedRates(before: Rates, after: Rates): RatesChange {
  const changed = LIMITS.filter(({ name }) => before[name] !== after[name]);
  return Object.fromEntries(changed.map(({ name }) => [name, after[name] ?? null]));
}

/** Keeps the fields that the user has changed, and gives the others their present values. */
export function rebasedRates(before: Rates, typed: TypedRates, now: Rates): TypedRates {
  const untouched = LIMITS.filter(
    (limit) => rateOf(typed[limit.name], limit) === (before[limit.name] ?? null),
  );
  return {
    ...typed,
    ...Object.fromEntries(untouched.map(({ name }) => [name, typedRates(now)[name]])),
  };
}

/** The label and the text of each rate. */
export function rateFacts(rates: Rates): readonly (readonly [string, string])[] {
  const text = TEXT.value;
  return LIMITS.map(({ format, name }) => [
    text[name],
    rates[name] === undefined ? text.unlimited : format(rates[name]),
  ]);
}

export function RateFields({ typed }: { readonly typed: Signal<TypedRates> }): JSX.Element {
  const text = TEXT.value;
  return (
    <>
      {LIMITS.map(({ name, ...limit }) => (
        <Field
          key={name}
          label={text[name]}
          hint={text.hint}
          problem={rateOf(typed.value[name], limit) === undefined ? text.problems[name] : undefined}
          value={typed.value[name]}
          onInput={(value) => (typed.value = { ...typed.value, [name]: value })}
        />
      ))}
    </>
  );
}

export function RateHeads(): JSX.Element {
  return (
    <>
      {LIMITS.map(({ name }) => (
        <th key={name} scope="col">
          {TEXT.value[name]}
        </th>
      ))}
    </>
  );
}

export function RateCells({ rates }: { readonly rates: Rates }): JSX.Element {
  return (
    <>
      {rateFacts(rates).map(([label, text]) => (
        <td key={label} data-label={label}>
          {text}
        </td>
      ))}
    </>
  );
}
