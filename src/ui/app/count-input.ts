/** Reads an inline input for a position. `type="number"` would drop the comma of `1,5` unseen. */
import { parseCount } from './amounts.ts';
import { texts } from './language.ts';

const TEXT = texts(
  { problem: 'Enter a whole number above 0. A comma only groups thousands.' },
  { problem: '请输入正整数。逗号只能用作千位分隔符。' },
);

/** Returns the input's number. If it has none above 0, the browser shows why, until it is edited. */
export function positionIn(input: HTMLInputElement): number | undefined {
  const position = parseCount(input.value) || undefined;
  if (position !== undefined) return position;
  input.setCustomValidity(TEXT.value.problem);
  input.reportValidity();
  input.addEventListener('input', () => input.setCustomValidity(''), { once: true });
  return undefined;
}
