/** JSON that may be long. It is made piece by piece, in turns and within the memory budget. */
import type { Steps } from '../../api/turns.ts';
import type { HttpExchange } from '../exchange.ts';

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

/** Answers with the JSON object in `texts`; before it returns, if that is short. */
export function answerTexts(
  exchange: HttpExchange,
  revision: number,
  texts: Texts,
  fields: readonly string[] = [],
  status = 200,
): void {
  const { capacity, unsent } = exchange.context;
  const pieces: Uint8Array[] = [];
  const steps = encode(texts, pieces);
  let bytes = 0;
  const goOn = (): void => {
    const step = steps.next();
    if (step.done === true)
      return exchange.answerJson(status, revision, step.value, fields, pieces);
    const share = unsent.shareOf(exchange.response);
    // The client has gone, but the request must still end, and a write be audited.
    if (share.isClosed) return exchange.answerJson(status, revision, '{}');
    bytes += pieces.at(-1)?.length ?? 0;
    const missingBytes = bytes - share.keptBytes;
    if (missingBytes <= 0 || share.take(missingBytes)) capacity.turns.later(goOn);
    else share.takeLater(missingBytes, undefined, goOn);
  };
  goOn();
}

/** Adds one piece a step, and returns the rest, which is never empty. */
function* encode(texts: Texts, pieces: Uint8Array[]): Steps<string> {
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
