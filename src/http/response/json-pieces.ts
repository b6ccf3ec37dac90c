/** Builds large JSON responses in chunks, which backpressure.ts sends. */
import type { Steps } from '../../api/admission/turns.ts';

/** Nested strings to concatenate. Generators among them are evaluated lazily. */
export type Texts = string | Iterable<Texts>;

const PIECE_CHARACTERS = 64 * 1024;

/** Yields the comma-separated elements of a JSON array, without the brackets. */
export function* withCommas<One>(
  list: readonly One[],
  jsonOf: (one: One, at: number) => Texts,
): Iterable<Texts> {
  for (const [at, one] of list.entries()) {
    if (at > 0) yield ',';
    yield jsonOf(one, at);
  }
}

/**
 * Encodes the strings in `texts` as UTF-8 chunks, appends them to `pieces`, and yields after each.
 * Returns the last chunk as a string, which is never empty.
 */
export function* encodePieces(texts: Texts, pieces: Uint8Array[]): Steps<string> {
  const open: Iterator<Texts, unknown>[] = [[texts].values()];
  let text = '';
  for (let inner = open.at(-1); inner !== undefined; inner = open.at(-1)) {
    const next = inner.next();
    if (next.done === true) open.pop();
    else if (typeof next.value !== 'string') open.push(next.value[Symbol.iterator]());
    else if (text.length < PIECE_CHARACTERS || next.value === '') text += next.value;
    else {
      pieces.push(Buffer.from(text));
      text = next.value;
      yield;
    }
  }
  return text;
}
