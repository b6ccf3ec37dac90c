/** The rate limits of a token or user, as form fields and as table columns. */
import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';
import type { Rates } from '../../client/routes/auth.ts';
import { Field } from '../app/field.tsx';
import { texts } from '../app/language.ts';
import { countText } from '../cluster/figures.tsx';
import { sizeText } from '../cluster/size.ts';

const TEXT = texts(
  {
    ratePerSecond: 'Requests a second',
    bytesPerSecond: 'Written bytes a second',
    hint: 'To each replica. Leave it empty for no limit.',
    problems: {
      ratePerSecond: 'Enter a whole number from 1 to 1000000, or nothing.',
      bytesPerSecond: 'Enter a number of bytes, such as 100000, or nothing.',
    },
    unlimited: 'no limit',
  },
  {
    ratePerSecond: '每秒请求上限',
    bytesPerSecond: '每秒写入字节上限',
    hint: '按副本分别计算，留空表示不限。',
    problems: {
      ratePerSecond: '请输入 1 到 1000000 之间的整数，或留空。',
      bytesPerSecond: '请输入字节数（例如 100000），或留空。',
    },
    unlimited: '不限',
  },
);

const LIMITS = [
  { name: 'ratePerSecond', valid: /^([1-9]\d{0,5}|1000000)?$/, format: countText },
  { name: 'bytesPerSecond', valid: /^([1-9]\d{0,14})?$/, format: sizeText },
] as const;

type TypedRates = Readonly<Record<keyof Rates, string>>;

export function typedRates({ bytesPerSecond, ratePerSecond }: Rates = {}): TypedRates {
  return { ratePerSecond: `${ratePerSecond ?? ''}`, bytesPerSecond: `${bytesPerSecond ?? ''}` };
}

/** Returns `undefined` if a field is invalid. */
export function parseRates(typed: TypedRates): Rates | undefined {
  if (!LIMITS.every(({ name, valid }) => valid.test(typed[name]))) return undefined;
  return Object.fromEntries(LIMITS.map(({ name }) => [name, Number(typed[name]) || undefined]));
}

export function RateFields({ typed }: { readonly typed: Signal<TypedRates> }): JSX.Element {
  const text = TEXT.value;
  return (
    <>
      {LIMITS.map(({ name, valid }) => (
        <Field
          key={name}
          label={text[name]}
          hint={text.hint}
          problem={valid.test(typed.value[name]) ? undefined : text.problems[name]}
          value={typed.value[name]}
          onInput={(value) => (typed.value = { ...typed.value, [name]: value.trim() })}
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
  const text = TEXT.value;
  return (
    <>
      {LIMITS.map(({ format, name }) => (
        <td key={name} data-label={text[name]}>
          {rates[name] === undefined ? text.unlimited : format(rates[name])}
        </td>
      ))}
    </>
  );
}
