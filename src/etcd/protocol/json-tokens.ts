/** Adapts the JSON tokenizer to the etcd port: counts fields, and throws `BadRequest`. */
import { StringDecoder } from 'node:string_decoder';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { JsonTokenizer } from '../../api/json-tokenizer.ts';
import type { Steps } from '../../api/admission/turns.ts';
import { BadRequest, type PartCount } from './part-count.ts';

/** A string with escapes is slow to parse, so it counts as this many fields towards the limit. */
const FIELDS_OF_ESCAPED = 4;

type Clean = (piece: string) => string;

export class JsonTokens extends JsonTokenizer {
  readonly count: PartCount;
  #decoder: StringDecoder | undefined;

  constructor(bytes: Buffer, count: PartCount) {
    // Decoding as Latin-1 is a plain copy. Strings are decoded as UTF-8 later, in slices.
    super(bytes.toString('latin1', getBOMEncoding(bytes) === 'utf-8' ? 3 : 0));
    this.count = count;
  }

  override hasMore(bracket: '}' | ']'): boolean {
    this.count.addFields(1);
    return super.hasMore(bracket);
  }

  /** Reads a field name and the colon after it. */
  *name(): Steps<string> {
    const name = this.plainString() ?? (yield* this.#utf8String());
    this.colon();
    return name;
  }

  /**
   * Consumes a JSON value. Objects and arrays are skipped and return `undefined`. A string that is
   * not plain ASCII is decoded in chunks, each of which is passed through `clean`.
   */
  *scalar(depth: number, clean?: Clean): Steps<unknown> {
    if (this.peek() === '"') return this.plainString() ?? (yield* this.#utf8String(clean));
    if (this.takes('{')) return yield* this.#skipUpTo('}', depth);
    if (this.takes('[')) return yield* this.#skipUpTo(']', depth);
    return this.literal();
  }

  protected refuse(): never {
    throw new BadRequest('the request is not valid JSON');
  }

  *#skipUpTo(bracket: '}' | ']', depth: number): Steps<undefined> {
    this.count.checkDepth(depth);
    for (let isMore = !this.takes(bracket); isMore; isMore = this.hasMore(bracket)) {
      if (this.isPauseDue()) yield;
      if (bracket === '}') yield* this.name();
      yield* this.scalar(depth + 1);
    }
    return undefined;
  }

  #utf8String(clean: Clean = String): Steps<string> {
    this.count.addFields(FIELDS_OF_ESCAPED);
    // `StringDecoder` handles a UTF-8 character that is split across two chunks.
    const decoder = (this.#decoder ??= new StringDecoder());
    return this.slicedString((piece, isLast) => {
      const bytes = Buffer.from(piece, 'latin1');
      return clean(this.unescape(isLast ? decoder.end(bytes) : decoder.write(bytes)));
    });
  }
}
