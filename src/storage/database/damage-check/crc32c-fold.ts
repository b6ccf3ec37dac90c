/**
 * Shortens a message without changing its CRC-32C. That is about twice as fast as table lookups,
 * because it takes only five XORs for eight bytes.
 *
 * A CRC is the remainder of the message, read as a polynomial, so adding a multiple of the CRC's
 * polynomial does not change it. One multiple is x^209 + x^144 + x^54 + x^39 + x^14 + 1. Squaring
 * it doubles each exponent, so the exponents may as well count words of 64 bits. Thus a word can be
 * set to zero if it is added to the words 65, 155, 170, 195 and 209 places later. This is done with
 * all words but the last 209, and the leading zeros are dropped. The idea is from Sam Russell,
 * "Chorba: A novel CRC32 implementation" (2024).
 */
const WORD_BYTES = 8;
/** Number of 64-bit words that remain after folding. */
const SPAN = 209;
const SPAN_BYTES = SPAN * WORD_BYTES;

/** Minimum message length for which folding pays off. */
export const MIN_FOLD_BYTES = 3 * SPAN_BYTES;
export const MAX_FOLD_BYTES = 64 * 1024;

/** Scratch buffer: `SPAN` zero words, followed by the message. */
const WORDS = new BigInt64Array(SPAN + MAX_FOLD_BYTES / WORD_BYTES);
const BYTES = Buffer.from(WORDS.buffer);
/** Output buffer: the words that remain after folding, then any trailing bytes. */
const LEFT_WORDS = new BigInt64Array(SPAN + 1);
const LEFT_BYTES = Buffer.from(LEFT_WORDS.buffer);

/**
 * Folds `message` into a shorter buffer. The buffer's CRC with initial value 0 equals the message's
 * CRC with initial value `sum`. The buffer is valid until the next call.
 */
export function fold(sum: number, message: Buffer): Buffer {
  message.copy(BYTES, SPAN_BYTES);
  BYTES.writeInt32LE(BYTES.readInt32LE(SPAN_BYTES) ^ sum, SPAN_BYTES);
  const dropped = Math.floor(message.length / WORD_BYTES) - SPAN;
  const end = SPAN + dropped;
  for (let at = SPAN; at < end; at += 1) WORDS[at] = withEarlierWords(at);
  for (let at = end; at < end + SPAN; at += 1) {
    LEFT_WORDS[at - end] = withEarlierWords(at);
    // This word stays in the output, so zero it here to avoid XORing it into later words.
    WORDS[at] = 0n;
  }
  const odd = message.copy(LEFT_BYTES, SPAN_BYTES, end * WORD_BYTES);
  return LEFT_BYTES.subarray(0, SPAN_BYTES + odd);
}

function withEarlierWords(at: number): bigint {
  return (
    (WORDS[at] ?? 0n) ^
    (WORDS[at - 65] ?? 0n) ^
    (WORDS[at - 155] ?? 0n) ^
    (WORDS[at - 170] ?? 0n) ^
    (WORDS[at - 195] ?? 0n) ^
    (WORDS[at - SPAN] ?? 0n)
  );
}
