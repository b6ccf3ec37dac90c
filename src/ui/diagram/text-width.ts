/**
 * Estimates a string's width without measuring it in a browser. Messages use a monospaced font with
 * characters 0.6 em wide. For other fonts, the estimate is slightly too large.
 */
const NARROW_EM = 0.6;
const WIDE_EM = 1;
/** Matches Chinese characters and punctuation, which are wider than Latin letters. */
const WIDE = /[\u2E80-\u9FFF\uF900-\uFAFF\uFE30-\uFE4F\uFF00-\uFF60]/;

export function widthOf(text: string, fontSize: number): number {
  let em = 0;
  for (const character of text) em += WIDE.test(character) ? WIDE_EM : NARROW_EM;
  return em * fontSize;
}

/** Truncates a string with an ellipsis if it does not fit in `width`. */
export function fitted(text: string, fontSize: number, width: number): string {
  if (widthOf(text, fontSize) <= width) return text;
  const characters = Array.from(text);
  while (characters.length > 0 && widthOf(`${characters.join('')}…`, fontSize) > width) {
    characters.pop();
  }
  return `${characters.join('').trimEnd()}…`;
}
