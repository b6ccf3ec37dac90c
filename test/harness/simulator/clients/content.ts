/**
 * The values that clients write. The content type alone identifies each put, so that the value can
 * be anything: empty, long, usually invalid UTF-8, or a number for increments.
 */
const NUMBER = /; write=(\d+)$/;
const TYPES = ['text/plain', 'application/json'] as const;
/** The step from one write, and one byte, to the next. Odd, so that every byte value occurs. */
const BYTE_STEP = 151;
const DIGITS = /^-?\d+$/;

export interface Content {
  readonly value: Uint8Array;
  readonly contentType: string;
}

export function markedContent(number: number, bytes: number, isNumber = false): Content {
  const noise = Uint8Array.from({ length: bytes }, (_, at) => (number + at) * BYTE_STEP);
  const type = TYPES[number % TYPES.length] ?? TYPES[0];
  const value = isNumber ? new TextEncoder().encode(String(bytes)) : noise;
  return { value, contentType: `${type}; write=${number}` };
}

/** The number of the write that put this. Undefined: not written by a client. */
export function numberOfPut({ contentType }: Pick<Content, 'contentType'>): number | undefined {
  const [, digits] = NUMBER.exec(contentType) ?? [];
  return digits === undefined ? undefined : Number(digits);
}

/**
 * The name of a value in a history. Different puts have different names, and so have different
 * sums.
 */
export function contentName(content: Content): string {
  const text = new TextDecoder('latin1').decode(content.value);
  const sum = DIGITS.test(text) ? `=${text}` : '';
  return `v${numberOfPut(content) ?? ''}${sum}`;
}

/** No revision of a key is ever this high. */
const FIRST_MARK = 1_000_000_000;

/** A revision that no key ever has. A condition on it identifies the write with this number. */
export function markedRevision(number: number): number {
  return FIRST_MARK + number;
}

/** The number of the write that this revision identifies. Undefined for a real revision. */
export function numberOfMark(revision: number): number | undefined {
  return revision < FIRST_MARK ? undefined : revision - FIRST_MARK;
}

/** Each lock's election has a key of the same name. */
export const LOCK_NAMES = ['l1', 'l2'] as const;
