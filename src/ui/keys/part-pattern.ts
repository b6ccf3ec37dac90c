/**
 * Builds the regex for a substring search. It ignores case, and whether an accent is part of its
 * letter or follows it, as in file names from macOS. Its capture group makes `split` keep the matches.
 */
export function partPattern(part: string): RegExp {
  const forms = new Set([part, part.normalize('NFC'), part.normalize('NFD')]);
  const escaped = Array.from(forms, (form) =>
    form.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`),
  );
  return new RegExp(`(${escaped.join('|')})`, 'iu');
}
