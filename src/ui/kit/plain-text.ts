/** Control characters other than tabs and line ends. */
const CONTROL = /[^\P{Cc}\t\n\r]/u;

/** Decodes bytes as readable text. Returns `undefined` for invalid UTF-8 or binary content. */
export function plainTextOf(bytes: Uint8Array): string | undefined {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
    return CONTROL.test(text) ? undefined : text;
  } catch {
    return undefined;
  }
}
