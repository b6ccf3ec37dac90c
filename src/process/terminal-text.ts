/**
 * Names and values on a terminal. A control character could move the cursor or fill the clipboard,
 * and one that changes the direction of writing could show another name than is there. They are
 * written as JSON escapes them, so a line of JSON keeps its meaning.
 */

const OBEYED = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;
const LAYOUT = /(\r?\n|\t)/;

/** On one line. */
export function printable(text: string): string {
  return text.replaceAll(OBEYED, (character) => {
    const escaped = JSON.stringify(character).slice(1, -1);
    return escaped.length > 1
      ? escaped
      : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}

/** Keeps line ends and tabs. */
export function onTerminal(text: string): string {
  const parts = text.split(LAYOUT);
  return parts.map((part, at) => (at % 2 === 0 ? printable(part) : part)).join('');
}
