/** An incremental JSON parser that yields periodically and reports precise syntax errors. */
import { JsonTokenizer } from '../../api/json-tokenizer.ts';
import type { Steps } from '../../api/admission/turns.ts';
import { quoteName } from './quoting.ts';

export interface JsonLimits {
  readonly jsonDepth: number;
  readonly jsonMembers: number;
}

/**
 * Maximum distinct field names in a JSON body. Each new name slows JSON.parse down, and no valid
 * request needs more.
 */
export const MAX_DIFFERENT_NAMES = 1000;

const LONE_SURROGATE = /\p{Surrogate}/u;
const NUMBER_CHARS = 24;

export class MalformedJson extends Error {}

/** Parses JSON incrementally, with the same result as JSON.parse. Throws `MalformedJson`. */
export function readJsonTokens(text: string, limits: JsonLimits): Steps<unknown> {
  return new JsonReader(text, limits).read();
}

function shortOf(token: string): string {
  return token.length > NUMBER_CHARS ? `${token.slice(0, NUMBER_CHARS)}...` : token;
}

class JsonReader extends JsonTokenizer {
  readonly #limits: JsonLimits;
  readonly #names = new Set<string>();
  #fields = 0;

  constructor(text: string, limits: JsonLimits) {
    super(text);
    this.#limits = limits;
  }

  *read(): Steps<unknown> {
    const value = yield* this.#readValue(0);
    this.end();
    return value;
  }

  protected refuse(problem: string): never {
    throw new MalformedJson(`${problem} (at character ${this.offset})`);
  }

  *#readValue(depth: number): Steps<unknown> {
    const first = this.peek();
    if (this.isPauseDue()) yield;
    if (first === '"') return yield* this.#readString();
    if (first !== '{' && first !== '[') return this.#readLiteral();
    if (depth >= this.#limits.jsonDepth) {
      this.refuse(`it is nested deeper than ${this.#limits.jsonDepth} levels (\`jsonDepth\`)`);
    }
    this.takes(first);
    return yield* first === '{' ? this.#readObject(depth + 1) : this.#readArray(depth + 1);
  }

  *#readObject(depth: number): Steps<object> {
    const fields = new Map<string, unknown>();
    for (let isMore = !this.takes('}'); isMore; isMore = this.hasMore('}')) {
      const name = yield* this.#readString();
      if (fields.has(name)) this.refuse(`the field ${quoteName(name)} appears twice`);
      if (this.#names.add(name).size > MAX_DIFFERENT_NAMES) {
        this.refuse(`it has more than ${MAX_DIFFERENT_NAMES} different names of fields`);
      }
      this.colon();
      this.#count();
      fields.set(name, yield* this.#readValue(depth));
    }
    return Object.fromEntries(fields);
  }

  *#readArray(depth: number): Steps<unknown[]> {
    const elements: unknown[] = [];
    for (let isMore = !this.takes(']'); isMore; isMore = this.hasMore(']')) {
      this.#count();
      elements.push(yield* this.#readValue(depth));
    }
    return elements;
  }

  *#readString(): Steps<string> {
    const text = this.plainString() ?? (yield* this.slicedString((piece) => this.unescape(piece)));
    if (this.isPauseDue()) yield;
    if (LONE_SURROGATE.test(text)) this.refuse('a string contains half of a surrogate pair');
    return text;
  }

  #readLiteral(): unknown {
    const value = this.literal();
    if (typeof value !== 'number' || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
    const hint = Number.isFinite(value) ? ' to be exact: it must be below 2^53' : '';
    return this.refuse(`the number ${shortOf(this.lastNumber)} is too large${hint}`);
  }

  #count(): void {
    this.#fields += 1;
    const { jsonMembers } = this.#limits;
    if (this.#fields <= jsonMembers) return;
    this.refuse(`it has more than ${jsonMembers} fields and elements (\`jsonMembers\`)`);
  }
}
