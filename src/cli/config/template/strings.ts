/**
 * Reads the strings of a template. Liquid drops a backslash that escapes nothing, so `"\."` would be
 * a pattern for any character. Here such a backslash stays.
 */
import { Tokenizer } from 'liquidjs';

const ESCAPE = /\\(u[\dA-Fa-f]{4}|.)/gs;
const CONTROLS: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
const BEFORE_PATTERN = /(?<=\|\s*match\s*:\s*)/y;

/** Liquid has no option for this, and makes tokenizers in many places. So this changes them all. */
export function keepBackslashes(): void {
  // oxlint-disable-next-line unbound-method -- it is called with its tokenizer
  const { readQuoted } = Tokenizer.prototype;
  Tokenizer.prototype.readQuoted = function (this: Tokenizer) {
    const token = readQuoted.call(this);
    if (token === undefined) return undefined;
    BEFORE_PATTERN.lastIndex = token.begin;
    const content = contentOf(token.getText().slice(1, -1), BEFORE_PATTERN.test(this.input));
    if (content !== undefined) return Object.assign(token, { content });
    throw this.error(
      'some backslashes of this string begin an escape, and some do not: write each real backslash twice',
      token.begin,
    );
  };
}

/**
 * Undefined if the string has both escapes and plain backslashes: its author then knew of no
 * escapes, as in `"C:\temp\data"`, or has forgotten one.
 */
function contentOf(written: string, isPattern: boolean): string | undefined {
  let [hasEscape, hasPlain] = [false, false];
  const content = written.replaceAll(ESCAPE, (whole, after: string) => {
    if (after === '"' || after === "'") return after;
    const meant = meaningOf(after);
    if (meant === undefined) hasPlain = true;
    // A pattern reads the other escapes itself. For it, `\u002E` is a dot and not any character.
    else if (isPattern && after !== '\\') return whole;
    else hasEscape = true;
    return meant ?? whole;
  });
  return hasEscape && hasPlain ? undefined : content;
}

function meaningOf(escape: string): string | undefined {
  if (escape.length > 1) return String.fromCharCode(Number.parseInt(escape.slice(1), 16));
  return escape === '\\' ? escape : CONTROLS[escape];
}
