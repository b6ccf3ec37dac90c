/** An input for a duration: by default, the TTL of a key, lease or lock. */
import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { apiDuration } from '../app/amounts.ts';
import { Field } from '../app/field.tsx';
import { texts } from '../app/language.ts';

const TEXT = texts(
  {
    label: 'Time to live',
    hint: 'For example 30s, 5m or 2h.',
    optional: 'For example 30s, 5m or 2h. Leave it empty for none.',
    problem:
      'Enter a time above 0 with its unit, such as 30s, 2 h 5 min or 12 days. A comma only groups thousands.',
  },
  {
    label: '存活时间',
    hint: '例如 30s、5m 或 2h。',
    optional: '例如 30s、5m 或 2h。留空表示永不过期。',
    problem:
      '请输入大于 0 的时长并带上单位，例如 30s、2 小时 5 分钟或 12 天。逗号只能用作千位分隔符。',
  },
);

interface TtlFieldProps {
  /** The typed text. `apiDuration` converts it for a request. */
  readonly ttl: Signal<string> | Signal<string | undefined>;
  /** What the field shows while `ttl` is `undefined`. */
  readonly untouched?: string;
  readonly label?: string;
  readonly hint?: string;
  readonly isRequired?: boolean;
  readonly isFirst?: boolean;
}

export function TtlField(props: TtlFieldProps): JSX.Element {
  const { hint, isFirst = false, isRequired = false, label, ttl, untouched = '' } = props;
  const typed = ttl.value ?? untouched;
  const text = TEXT.value;
  return (
    <Field
      label={label ?? text.label}
      hint={hint ?? (isRequired ? text.hint : text.optional)}
      problem={typed === '' || apiDuration(typed) !== undefined ? undefined : text.problem}
      isRequired={isRequired}
      isFirst={isFirst}
      value={typed}
      onInput={(value) => (ttl.value = value.trimStart())}
    />
  );
}
