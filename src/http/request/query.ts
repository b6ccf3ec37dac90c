/**
 * Query parameters. Each route has a table of its parameters, from which `/openapi.json` is
 * generated too. Unknown and repeated parameters are refused, so that a typo is noticed.
 */
import type { HttpLimits } from '../limits.ts';
import { Problem, tooLarge } from '../problem.ts';
import { isUtf8Bytes, percentDecode } from './key-encoding.ts';
import { NOTE } from './note.ts';
import { DURATION_RULE, parseDuration, parseInteger, parseWhole } from './numbers-and-durations.ts';
import { quoteName, quoteBytes } from './quoting.ts';
import type { HttpExchange } from '../exchange.ts';
import { onlyReads, type Parameter, type Parameters, type Route } from '../route-spec.ts';

export const MAX_WHOLE = Number.MAX_SAFE_INTEGER;

export const TIMEOUT = {
  type: 'duration',
  description:
    'A shorter deadline for this request than `requestMs`: a whole number and ms, s, m, h or d.',
} as const satisfies Parameter;

const TRACE = {
  type: 'flag',
  description:
    'Adds `trace` and `Server-Timing` to the response: what happened to the write, and when.',
} as const satisfies Parameter;

/** Query parameters common to all writes. */
export const WRITE_PARAMETERS = { note: NOTE, timeout: TIMEOUT, trace: TRACE } as const;

export const LIFETIME_PARAMETERS = {
  ttl: {
    type: 'duration',
    description: 'Deletes the key after this time: a duration above zero, at most ten years.',
  },
  lease: {
    type: 'text',
    description:
      'Deletes the key when the lease with this id ends; cannot be combined with `ttl`. ' +
      'With `keep`, the key keeps the lease that it has, if any.',
  },
} as const satisfies Parameters;

export const PREFIX = {
  type: 'bytes',
  description: 'How the keys begin; an empty prefix selects all keys.',
} as const satisfies Parameter;

export const DRY_RUN = {
  type: 'flag',
  description:
    'Changes nothing; the response shows the voters and quorums before and after the change.',
} as const satisfies Parameter;

export const REVISION = {
  type: 'whole',
  min: 0,
  max: MAX_WHOLE,
  description: 'Reads the store as it was at this revision.',
} as const satisfies Parameter;

export const LIMIT = {
  type: 'whole',
  min: 1,
  max: 'listItems',
  description: 'The most entries in one response; `listItemsByDefault` unless given.',
} as const satisfies Parameter;

export const CURSOR = {
  type: 'text',
  description: '`next` of the previous page; keep all other parameters the same.',
} as const satisfies Parameter;

export const PREV = {
  type: 'flag',
  description: 'Adds `prev` to the response: what the key had before, or null.',
} as const satisfies Parameter;

/** The `consistency` parameter. Its values must match `ReadOptions['consistency']`. */
const CONSISTENCY = {
  type: 'choice',
  values: ['linearizable', 'lease', 'local'],
  description:
    'How fresh the read is: `linearizable` (the default, unless `defaultConsistency` is set); ' +
    '`lease`, which is the same without a round trip, if this replica holds a read lease; or ' +
    '`local`: whatever this replica has, with its age.',
} as const satisfies Parameter;

export const READ_PARAMETERS = { consistency: CONSISTENCY, timeout: TIMEOUT } as const;

const NAME_SHOWN_CHARS = 64;

/** The query of a request. `Name` is the union of the parameters that the route has. */
export class Query<Name extends string = string> {
  readonly #values: ReadonlyMap<string, string>;
  readonly #table: Parameters;
  readonly #limits: HttpLimits;

  constructor(values: ReadonlyMap<string, string>, table: Parameters, limits: HttpLimits) {
    this.#values = values;
    this.#table = table;
    this.#limits = limits;
  }

  has(name: Name): boolean {
    return this.#values.has(name);
  }

  /** The parameter's decoded value as a byte string, with one character per byte. */
  text(name: Name): string | undefined {
    return this.#values.get(name);
  }

  /** `?prev`, `?prev=` and `?prev=true` are true; `?prev=false` is false. */
  flag(name: Name): boolean {
    const text = this.#values.get(name);
    if (text === undefined || text === 'false') return false;
    if (text === '' || text === 'true') return true;
    throw invalid(name, `must be true or false, or have no value, not ${quoteBytes(text)}`);
  }

  /** Parses a comma-separated query parameter, and checks each value against the allowed ones. */
  choices(name: Name): readonly string[] | undefined {
    const chosen = this.#values.get(name)?.split(',');
    const parameter = this.#table[name];
    if (chosen === undefined || parameter?.type !== 'choices') return undefined;
    const unknown = chosen.find((one) => !parameter.values.includes(one));
    if (unknown === undefined) return chosen;
    const known = parameter.values.join(', ');
    throw invalid(name, `contains ${quoteBytes(unknown)}, which is not one of ${known}`);
  }

  /** Parses an integer parameter, and checks it against the bounds in the route's spec. */
  whole(name: Name): number | undefined {
    const text = this.#values.get(name);
    if (text === undefined) return undefined;
    const [min, max] = this.#boundsOf(name);
    const value = min < 0 ? parseInteger(text) : parseWhole(text);
    if (value === undefined || value < min || value > max) {
      const rule = `must be a whole number from ${min} to ${max}`;
      throw invalid(name, `${rule}, not ${quoteBytes(text)}`);
    }
    return value;
  }

  #boundsOf(name: Name): readonly [min: number, max: number] {
    const parameter = this.#table[name];
    if (parameter?.type !== 'whole') {
      throw new Error(`${name} is not a whole number in the table of its route`);
    }
    const { min, max } = parameter;
    return [min, typeof max === 'number' ? max : this.#limits[max]];
  }

  /** The request's timeout in ms: the `?timeout=` parameter, capped at the default `requestMs`. */
  deadlineMs(): number {
    const { requestMs } = this.#limits;
    const text = this.#values.get('timeout');
    if (text === undefined) return requestMs;
    const ms = parseDuration(text);
    if (ms === undefined || ms === 0) {
      const rule = `must be ${DURATION_RULE}, above zero`;
      throw invalid('timeout', `${rule}, not ${quoteBytes(text)}`);
    }
    return Math.min(ms, requestMs);
  }

  /** A prefix or a bound of a range. Unlike a key, it may be empty. */
  bound(name: Name, maxBytes: number): string | undefined {
    const text = this.#values.get(name);
    if (text !== undefined && text.length > maxBytes) {
      throw tooLarge('key_too_long', 'keyBytes', maxBytes, text.length);
    }
    return text;
  }
}

const NO_VALUES: ReadonlyMap<string, string> = new Map();

export function parseQuery<Table extends Parameters>(
  { context: { limits }, route, target: { query: raw } }: HttpExchange,
  table: Table,
): Query<keyof Table & string> {
  if (raw === undefined || raw === '') return new Query(NO_VALUES, table, limits);
  const maxParameters = limits.queryParameters;
  const values = new Map<string, string>();
  const pairs = raw.split('&', maxParameters + 1);
  if (pairs.length > maxParameters) {
    throw tooLarge('invalid_parameter', 'queryParameters', maxParameters, pairs.length);
  }
  for (const pair of pairs) {
    const equals = pair.indexOf('=');
    const name = percentDecode(equals === -1 ? pair : pair.slice(0, equals), true);
    const value = equals === -1 ? '' : percentDecode(pair.slice(equals + 1), true);
    if (name === undefined || value === undefined || !isUtf8Bytes(name) || !isUtf8Bytes(value)) {
      throw new Problem(
        'invalid_parameter',
        'the query must be percent-encoded UTF-8: write a percent sign as %25',
      );
    }
    if (!Object.hasOwn(table, name)) throw refuseName(name, table);
    if (values.has(name)) {
      throw new Problem('repeated_parameter', `${quoteName(name)} appears more than once`, {
        extra: { parameter: name },
      });
    }
    const parameter = table[name];
    if (value === '' && equals !== -1 && parameter?.type === 'flag' && parameter.confirms) {
      throw invalid(name, `is empty: to confirm, write ${name}=true, or ${name} without "="`);
    }
    if (pair.includes('+') && namesWhatChanges(route, parameter))
      throw invalid(name, 'has a +, which may mean a plus sign or a space: write %2B or %20');
    values.set(name, value);
  }
  return new Query(values, table, limits);
}

/** Forms write a space as `+`, and people mean a plus sign. No change may depend on which it is. */
function namesWhatChanges(route: Route, parameter: Parameter | undefined): boolean {
  return !onlyReads(route) && parameter?.type === 'bytes' && parameter !== NOTE;
}

export function invalid(name: string, rule: string): Problem {
  return new Problem('invalid_parameter', `${quoteName(name)} ${rule}`, {
    extra: { parameter: name },
  });
}

function refuseName(name: string, table: Parameters): Problem {
  const text = Buffer.from(name, 'latin1').toString('utf8').slice(0, NAME_SHOWN_CHARS);
  const names = Object.keys(table);
  const known =
    names.length === 0 ? 'this request has no parameters' : `known here: ${names.join(', ')}`;
  const detail =
    text === ''
      ? 'the query has a parameter without a name: is there an extra &?'
      : `there is no parameter ${quoteName(text)}`;
  return new Problem('unknown_parameter', `${detail} (${known})`, { extra: { parameter: text } });
}
