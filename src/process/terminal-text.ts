/**
 * Escapes names and values for a terminal. A control character could move the cursor or set the
 * clipboard, and a bidirectional override could disguise a name. They are written as JSON escapes,
 * so a line of JSON keeps its meaning.
 */

const OBEYED = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;
const LAYOUT = /(\r?\n|\t)/;

/** Escapes all control characters, including line breaks, so the result is a single line. */
export function printable(text: string): string {
  return text.replaceAll(OBEYED, (character) => {
    const escaped = JSON.stringify(character).slice(1, -1);
    return escaped.length > 1
      ? escaped
      : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}

/** Escapes control characters, except line breaks and tabs. */
export function onTerminal(text: string): string {
  // Every line of the log passes here.
  if (!/[^\n -~]/.test(text)) return text;
  const parts = text.split(LAYOUT);
  return parts.map((part, at) => (at % 2 === 0 ? printable(part) : part)).join('');
}
