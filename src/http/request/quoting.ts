/** Quotes parts of a request in error messages: on one line, and shortened. */

const MAX_CHARS = 64;

function shortened(text: string): string {
  return text.length > MAX_CHARS ? `${text.slice(0, MAX_CHARS)}...` : text;
}

/** Puts a field, parameter or header name in backticks, for an error message. */
export function quoteName(name: string): string {
  return `\`${shortened(name)}\``;
}

/** Describes a JSON value for an error message, such as `the number 30`. */
export function describeValue(value: unknown): string {
  if (typeof value === 'number') return `the number ${value}`;
  if (typeof value === 'string') return `the string ${quoteText(value)}`;
  if (Array.isArray(value)) return 'a list';
  return typeof value === 'object' && value !== null ? 'an object' : String(value);
}

export function quoteText(text: string): string {
  return JSON.stringify(shortened(text));
}

/** Quotes a byte string from a URL or header, decoding it as UTF-8. */
export function quoteBytes(bytes: string): string {
  return quoteText(Buffer.from(bytes, 'latin1').toString('utf8'));
}

export function wrongHeader(name: string, rule: string, value: string): string {
  return `the header ${quoteName(name)} must be ${rule}, not ${quoteBytes(value)}`;
}
