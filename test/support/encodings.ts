/** A text as the editors and shells of Windows save it: UTF-8, or anything with a byte order mark. */
export function encodingsOf(text: string): readonly Buffer[] {
  return [Buffer.from(text), Buffer.from(`\uFEFF${text}`), ...inUtf16(`\uFEFF${text}`)];
}

/** Both byte orders, without adding a mark. */
export function inUtf16(text: string): readonly Buffer[] {
  return [Buffer.from(text, 'utf16le'), Buffer.from(text, 'utf16le').swap16()];
}
