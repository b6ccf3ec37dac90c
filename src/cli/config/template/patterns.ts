/** The filter `match`. It takes JavaScript's syntax, and runs it on RE2, which takes linear time. */
import { RE2JS } from 're2js';
import { printable } from '../../../process/terminal-text.ts';
import { messageOf } from '../../../runtime/errors.ts';
import type { Budget } from './budget.ts';

const MAX_PATTERN_CHARACTERS = 10_000;
/** At worst, each character goes through each instruction of the compiled pattern. */
const INSTRUCTIONS_PER_STEP = 64;
/** People escape these to be safe, which JavaScript refuses in a pattern for Unicode. */
const PLAIN_PUNCTUATION = /^[ !"#%&',\-:;<=>@_`~]$/;

export class Patterns {
  readonly #budget: Budget;
  readonly #compiled = new Map<string, RE2JS>();

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  match(text: string, pattern: unknown): string {
    if (typeof pattern !== 'string') throw new Error('"match" needs a regular expression');
    const compiled = this.#compiled.get(pattern) ?? this.#compile(pattern);
    this.#budget.spend((text.length * compiled.programSize()) / INSTRUCTIONS_PER_STEP);
    if (compiled.testExact(text)) return text;
    throw new Error(`the value does not match ${printable(pattern)}`);
  }

  #compile(pattern: string): RE2JS {
    if (pattern.length > MAX_PATTERN_CHARACTERS)
      throw new Error(`the pattern has more than ${MAX_PATTERN_CHARACTERS} characters`);
    const strict = pattern.replaceAll(/\\(.)/gs, (whole, after: string) =>
      PLAIN_PUNCTUATION.test(after) ? `\\x${after.charCodeAt(0).toString(16)}` : whole,
    );
    const translated = RE2JS.translateRegExp(new RegExp(strict, 'u')).replaceAll(
      /(\\p\{)(?:Script|sc|General_Category|gc)=/gi,
      '$1',
    );
    let compiled: RE2JS;
    try {
      compiled = RE2JS.compile(translated);
    } catch (cause) {
      throw new Error(
        `"match" cannot use this pattern (${printable(messageOf(cause))}): write it without ` +
          'lookahead, lookbehind, backreferences and counts above 1000, or use several "match" in a row',
        { cause },
      );
    }
    this.#budget.spend(compiled.programSize());
    this.#compiled.set(pattern, compiled);
    return compiled;
  }
}
