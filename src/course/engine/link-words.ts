/** The words within a part of a link: `-` is between them, and they need no escape in an address. */

const MAX_NUMBER = 1_000_000;

/** Letters and digits stay, and all other bytes become `*` and two hexadecimal digits. */
export function escaped(word: string): string {
  return [...new TextEncoder().encode(word)]
    .map((byte) => {
      const character = String.fromCharCode(byte);
      return /[a-zA-Z0-9]/.test(character) ? character : `*${byte.toString(16).padStart(2, '0')}`;
    })
    .join('');
}

export function unescaped(word: string): string {
  const bytes = [...word.matchAll(/\*([0-9a-f]{2})|./g)].map(([character, code]) => {
    return code === undefined ? character.charCodeAt(0) : Number.parseInt(code, 16);
  });
  return new TextDecoder().decode(Uint8Array.from(bytes));
}

export function wordsOf(part: string): readonly string[] {
  return part.length === 1 ? [] : part.slice(1).split('-').map(unescaped);
}

export function partOf(letter: string, words: readonly (string | number)[]): string {
  return `${letter}${words.map((word) => escaped(String(word))).join('-')}`;
}

/** A whole number that is not too large; `undefined` for everything else. */
export function numberOf(word: string | undefined): number | undefined {
  const number = /^\d+$/.test(word ?? '') ? Number(word) : MAX_NUMBER + 1;
  return number > MAX_NUMBER ? undefined : number;
}
