/**
 * The booleans, numbers and nulls on which YAML 1.1 and 1.2 agree, and those of JSON. Everything else
 * is a string: `1_000`, `-.5`, dates, and numbers with a zero in front, such as `010`.
 */

const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
const INTEGER = /^(?:[+-]?(?:0|[1-9]\d*)|0x[\dA-Fa-f]{1,256})$/;
const FLOAT = /^(?:[+-]?(?:0|[1-9]\d*)\.\d*|\.\d+)(?:[eE][+-]\d+)?$/;
const NOT_FINITE = /^(?:[+-]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN))$/;

/** A number in JSON and YAML 1.2, but a string in YAML 1.1, as a commit id such as `12e4567` is meant. */
export const BARE_EXPONENT = /^-?\d+(?:[eE][+-]?|\.\d+[eE])\d+$/;

/** A boolean in YAML 1.1, which Python and Helm read, but a string in YAML 1.2. */
export const UNCLEAR_BOOLEAN = /^(?:[yYnN]|[yY]es|YES|[nN]o|NO|[oO]n|ON|[oO]ff|OFF)$/;

export type LiteralType = 'null' | 'bool' | 'int' | 'float';

/** The type that this text has without quotes, or undefined if it is a string. */
export function literalType(text: string): LiteralType | undefined {
  if (/^(?:|~|null|Null|NULL)$/.test(text)) return 'null';
  if (/^(?:true|True|TRUE|false|False|FALSE)$/.test(text)) return 'bool';
  if (INTEGER.test(text)) return 'int';
  return JSON_NUMBER.test(text) || FLOAT.test(text) || NOT_FINITE.test(text) ? 'float' : undefined;
}

/** How JSON writes this literal. Undefined for a string, and for `.inf` and `.nan`, which it lacks. */
export function literalJson(text: string): string | undefined {
  const type = literalType(text);
  if (type === undefined || NOT_FINITE.test(text)) return undefined;
  if (type === 'null') return 'null';
  if (type === 'bool') return text.toLowerCase();
  if (text.startsWith('0x')) return BigInt(text).toString();
  return text
    .replace(/^\+/, '')
    .replace(/(?<!\d)\./, '0.')
    .replace(/\.(?!\d)/, '.0');
}
