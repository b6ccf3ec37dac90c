/** Converts values to and from editable text or hex. Unedited bytes round-trip unchanged. */
import { bytesOf, sourceOf } from '../../client/bytes.ts';
import { plainTextOf } from '../kit/plain-text.ts';

/** A key's value in the form in which it is being edited. */
export type Draft = Entered & {
  /**
   * The previous bytes, kept when the user switches to a format that cannot display them. Switching
   * back restores them, unless the user has edited the value since.
   */
  readonly setAside?: Uint8Array | undefined;
};

type Entered =
  /** A text draft. Records the original line ending and BOM, since the editor normalizes both. */
  | {
      readonly type: 'text';
      readonly text: string;
      readonly lineEnd: '\n' | '\r\n';
      readonly hasBom: boolean;
    }
  | { readonly type: 'hex'; readonly text: string }
  /** An uploaded value. Until a file is chosen, `name` is unset and `bytes` is the old value. */
  | { readonly type: 'file'; readonly bytes: Uint8Array; readonly name: string | undefined };

/** Maximum value sizes for editing as text and as hex. Larger values would make typing lag. */
const TEXT_BYTES = 262_144;
const HEX_BYTES = 65_536;
const LINE_BYTES = 16;
const PREVIEW_CHARACTERS = 60;
const BOM = '\ufeff';

export function draftOf(bytes: Uint8Array): Draft {
  return (
    draftAs('text', bytes) ?? draftAs('hex', bytes) ?? { type: 'file', bytes, name: undefined }
  );
}

/** Converts bytes to a draft, or returns `undefined` if they cannot be edited in that format. */
export function draftAs(type: Draft['type'], bytes: Uint8Array): Draft | undefined {
  if (type === 'file') return { type, bytes, name: undefined };
  if (type === 'hex') return bytes.length > HEX_BYTES ? undefined : { type, text: hexOf(bytes) };
  const whole = bytes.length > TEXT_BYTES ? undefined : plainTextOf(bytes);
  if (whole === undefined) return undefined;
  const [text, hasBom] = [sourceOf(bytes), whole.startsWith(BOM)];
  if (!text.includes('\r')) return { type, text, lineEnd: '\n', hasBom };
  const isMixed = /\r(?!\n)|(?<!\r)\n/.test(text);
  return isMixed
    ? undefined
    : { type, text: text.replaceAll('\r\n', '\n'), lineEnd: '\r\n', hasBom };
}

/** Converts a draft to bytes. Returns `undefined` for invalid or incomplete hex. */
export function bytesIn(draft: Draft): Uint8Array | undefined {
  if (draft.type === 'file') return draft.bytes;
  if (draft.type === 'text') {
    return bytesOf(`${draft.hasBom ? BOM : ''}${draft.text.replaceAll('\n', draft.lineEnd)}`);
  }
  if (wrongHexAt(draft.text) !== undefined) return undefined;
  return Uint8Array.from(draft.text.match(/\S\S/g) ?? [], (pair) => Number.parseInt(pair, 16));
}

/** The offset of the first byte that does not have two hexadecimal digits. */
export function wrongHexAt(text: string): number | undefined {
  const at = /^(?:\s|[\da-f]{2})*/i.exec(text)?.[0].length;
  return at === text.length ? undefined : at;
}

export function isSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, at) => byte === b[at]);
}

function hexOf(bytes: Uint8Array): string {
  const parts = Array.from(bytes, (byte, at) => {
    return `${at % LINE_BYTES === 0 ? '\n' : ' '}${byte.toString(16).padStart(2, '0')}`;
  });
  return parts.join('').slice(1);
}

/** Formats bytes like `hexdump -C`: offset, hex bytes, and printable ASCII. */
export function hexLines(
  bytes: Uint8Array,
  lineBytes = LINE_BYTES,
): readonly (readonly [offset: string, hex: string, text: string])[] {
  const digits = Math.max(4, (bytes.length - 1).toString(16).length);
  return Array.from({ length: Math.ceil(bytes.length / lineBytes) }, (_, line) => {
    const part = bytes.subarray(line * lineBytes, (line + 1) * lineBytes);
    return [
      (line * lineBytes).toString(16).padStart(digits, '0'),
      hexOf(part).padEnd(3 * lineBytes - 1),
      String.fromCharCode(...part).replaceAll(/[^ -~]/g, '.'),
    ];
  });
}

/** Returns a short preview of a value of `size` bytes, of which `bytes` may be only the start. */
export function previewOf(bytes: Uint8Array, size = bytes.length): string {
  const text = plainTextOf(bytes) ?? hexOf(bytes.subarray(0, PREVIEW_CHARACTERS));
  if (text.length <= PREVIEW_CHARACTERS && size === bytes.length) return text;
  return `${text.slice(0, PREVIEW_CHARACTERS).replace(/\p{Surrogate}$/u, '')} …`;
}
