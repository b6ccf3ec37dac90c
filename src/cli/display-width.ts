/**
 * Measures a string's width in terminal columns. Unicode regexes are slow to compile, so they are
 * created on first use. string-width does that on import, which would slow down every command.
 */

/** Fast path for printable ASCII, the most common case. */
const PLAIN = /^[ -~]*$/;
const HALF_WIDTH_KATAKANA = /^[\uFF61-\uFFDC]$/;

export function displayWidth(text: string): number {
  if (PLAIN.test(text)) return text.length;
  let width = 0;
  for (const { segment } of new Intl.Segmenter().segment(text)) {
    const [first = ''] = segment;
    // Combining marks, joiners and variation selectors have zero width.
    if (!/^[\p{Mn}\p{Me}\p{Cf}\p{Cc}]$/u.test(first)) width += isWide(segment, first) ? 2 : 1;
  }
  return width;
}

/** U+FE0F asks for the coloured form of an emoji, which is wide. */
function isWide(segment: string, first: string): boolean {
  const wide =
    /^[\p{Script=Han}\p{Script=Hangul}\p{Script=Hiragana}\p{Script=Katakana}\p{Script=Bopomofo}\p{Script=Yi}\p{Emoji_Presentation}\u3000-\u303E\uFE30-\uFE6F\uFF01-\uFF60\uFFE0-\uFFE6]$/u;
  return (wide.test(first) && !HALF_WIDTH_KATAKANA.test(first)) || segment.includes('\u{FE0F}');
}

export function padEnd(text: string, width: number): string {
  return text + ' '.repeat(Math.max(0, width - displayWidth(text)));
}
