/** UTF-8 and base64 conversions, using only APIs that every platform has. */

/** Chunk size in bytes, because `String.fromCharCode` takes a limited number of arguments. */
const PIECE = 8192;

const ENCODER = new TextEncoder();
const DECODER = new TextDecoder('utf-8', { ignoreBOM: true });
const SOURCE_DECODER = new TextDecoder();

/** Newer platforms decode base64 themselves, several times as fast as a loop. */
const PLATFORM: Uint8ArrayConstructor & { fromBase64?: (text: string) => Uint8Array } = Uint8Array;

export function bytesOf(value: string | Uint8Array): Uint8Array {
  return typeof value === 'string' ? ENCODER.encode(value) : value;
}

/** Decodes UTF-8, replacing invalid bytes with U+FFFD. */
export function textOf(bytes: Uint8Array): string {
  return DECODER.decode(bytes);
}

/** Decodes UTF-8 for a parser: unlike `textOf`, it drops a byte order mark. */
export function sourceOf(bytes: Uint8Array): string {
  return SOURCE_DECODER.decode(bytes);
}

/** One character for each byte. */
export function toLatin1(bytes: Uint8Array): string {
  let text = '';
  for (let at = 0; at < bytes.length; at += PIECE) {
    // A spread would iterate over the bytes, which takes seven times as long.
    text += String(Reflect.apply(String.fromCharCode, undefined, bytes.subarray(at, at + PIECE)));
  }
  return text;
}

export function toBase64(bytes: Uint8Array): string {
  return btoa(toLatin1(bytes));
}

export function toBase64Url(bytes: Uint8Array): string {
  return toBase64(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** Decodes base64 or base64url, with or without padding. */
export function fromBase64(text: string): Uint8Array {
  const standard = text.replaceAll('-', '+').replaceAll('_', '/');
  if (PLATFORM.fromBase64 !== undefined) return PLATFORM.fromBase64(standard);
  const binary = atob(standard);
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = binary.charCodeAt(at);
  return bytes;
}
