/**
 * Reads the strings of a template. Liquid drops a backslash that escapes nothing, so `"\."` would be
 * a pattern for any character. Here such a backslash stays.
 */
import { Tokenizer } from 'liquidjs';

const ESCAPE = /\\(u[\dA-Fa-f]{4}|.)/gs;
const CONTROLS: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
const BEFORE_PATTERN = /(?<=\|\s*match\s*:\s*)/y;
/** An escape of a character that needs none. A `-` may need one, in a class. */
const NEEDLESS_ESCAPE = /(?<!\\)(?:\\\\)*\\[ !"#%&',/:;<=>@_`~]/;
const MIXED =
  'some backslashes of this string begin an escape, and some do not: write each real backslash twice';
const UNCLEAR = String.raw`it is unclear whether \\ in this pattern is an escape or matches a backslash: write \\\\ to match one, and none before punctuation such as / or ;`;

/** Liquid has no option for this, and makes tokenizers in many places. So this changes them all. */
export function keepBackslashes(): void {
  // oxlint-disable-next-line unbound-method -- it is called with its tokenizer
  const { readQuoted } = Tokenizer.prototype;
  Tokenizer.prototype.readQuoted = function (this: Tokenizer) {
    const token = readQuoted.call(this);
    if (token === undefined) return undefined;
    BEFORE_PATTERN.lastIndex = token.begin;
    const [written, isPattern] = [token.getText().slice(1, -1), BEFORE_PATTERN.test(this.input)];
    const content = contentOf(written, isPattern);
    if (content === undefined) throw this.error(MIXED, token.begin);
    // The author of `[^\\/]` means to exclude the backslash too.
    if (isPattern && written.includes('\\\\') && NEEDLESS_ESCAPE.test(content))
      throw this.error(UNCLEAR, token.begin);
    return Object.assign(token, { content });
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
