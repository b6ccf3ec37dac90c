/** JSON that may be long. It is made piece by piece (room.ts sends it). */
import type { Steps } from '../../api/turns.ts';

/** Texts to be joined. A generator among them makes its texts only when they are needed. */
export type Texts = string | Iterable<Texts>;

const PIECE_CHARACTERS = 64 * 1024;

/** The elements of an array, without its brackets. */
export function* withCommas<One>(
  list: readonly One[],
  jsonOf: (one: One, at: number) => Texts,
): Iterable<Texts> {
  for (const [at, one] of list.entries()) {
    if (at > 0) yield ',';
    yield jsonOf(one, at);
  }
}

/** Adds one piece a step, and returns the rest, which is never empty. */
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
