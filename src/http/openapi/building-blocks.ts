/**
 * Building blocks for request and response schemas. A constraint that spans several fields is
 * defined once, and yields both a runtime check and its JSON Schema.
 */
import { z } from 'zod';
import { NOTICE } from '../../notices/notice-schema.ts';
import {
  DURATION_PATTERN,
  DURATION_RULE,
  parseDuration,
  parseLeaseId,
  parseTtlMs,
  TTL_RULE,
} from '../request/numbers-and-durations.ts';
import { describeValue } from '../request/quoting.ts';

type Json = Readonly<Record<string, unknown>>;

export interface Rule {
  /** Returns an error phrase, such as "has `a` without `b`", or `undefined` if `value` is valid. */
  breach(value: Json): string | undefined;
  readonly schema: Json;
}

/** The registry of named schemas in `/openapi.json`. Every body schema must be registered. */
export const COMPONENTS = z.registry<{ id: string }>().add(NOTICE, { id: 'Notice' });

export const revision = z.int().min(0).describe('a revision of the store');
export const slot = z.int().min(0).describe('a position in the log');
export const epoch = z.int().min(0).describe('a version of the membership');
export const replicaId = z.int().min(0).max(65_535).describe('the id of a replica');
export const ballot = z
  .object({ round: z.int().min(0), leader: replicaId })
  .describe('an attempt to lead; ballots are ordered by round, then by leader');

/** Builds the schema of a JSON object in a request. It rejects unknown fields. */
export function closedObject<Shape extends z.ZodRawShape>(
  shape: Shape,
): z.ZodObject<Shape, z.core.$strict> {
  const known = `known: ${Object.keys(shape).join(', ')}`;
  return z.strictObject(shape, {
    error: (issue) => (issue.code === 'unrecognized_keys' ? known : undefined),
  });
}

export function withRules<Schema extends z.ZodType>(
  schema: Schema,
  rules: readonly Rule[],
): Schema {
  return schema
    .superRefine((value, context) => {
      if (!isJson(value)) return;
      for (const rule of rules) {
        const message = rule.breach(value);
        if (message !== undefined) context.addIssue({ code: 'custom', message });
      }
    })
    .meta({ allOf: rules.map((rule) => rule.schema) });
}

function isJson(value: unknown): value is Json {
  return typeof value === 'object' && value !== null;
}

export function exactlyOne(...names: readonly string[]): Rule {
  const [first = ''] = names;
  return {
    breach(value) {
      const count = countOf(value, names);
      if (count === 1) return undefined;
      if (names.length > 2) return `must have exactly one of ${names.map(inBackticks).join(', ')}`;
      return count === 0 ? `has no ${inBackticks(first)}` : both(names);
    },
    schema: { oneOf: names.map((name) => ({ required: [name] })) },
  };
}

export function atMostOne(...names: readonly string[]): Rule {
  return {
    breach: (value) => (countOf(value, names) > 1 ? both(names) : undefined),
    schema: { not: { required: names } },
  };
}

/** A validation rule: the field `name` requires the field `other`. */
export function onlyWith(name: string, other: string): Rule {
  return {
    breach: (value) =>
      countOf(value, [name]) === 1 && countOf(value, [other]) === 0
        ? `has ${inBackticks(name)} without ${inBackticks(other)}`
        : undefined,
    schema: { dependentRequired: { [name]: [other] } },
  };
}

/** A validation rule: the field `name` cannot be combined with any of the fields in `others`. */
export function notWith(name: string, ...others: readonly string[]): Rule {
  return {
    breach(value) {
      if (value[name] === undefined) return undefined;
      const other = others.find((one) => value[one] !== undefined);
      return other === undefined ? undefined : both([name, other]);
    },
    schema: { dependentSchemas: { [name]: { not: anyRequired(others) } } },
  };
}

/** Requires at least one of the fields. `breach` is the error message if all are missing. */
export function atLeastOne(names: readonly string[], breach: string): Rule {
  return {
    breach: (value) => (countOf(value, names) === 0 ? breach : undefined),
    schema: anyRequired(names),
  };
}

function anyRequired(names: readonly string[]): Json {
  return { anyOf: names.map((name) => ({ required: [name] })) };
}

function countOf(value: Json, names: readonly string[]): number {
  let count = 0;
  for (const name of names) if (value[name] !== undefined) count += 1;
  return count;
}

function both(names: readonly string[]): string {
  return `has both ${names.map(inBackticks).join(' and ')}`;
}

function inBackticks(name: string): string {
  return `\`${name}\``;
}

export const LEASE_ID = '^[1-9]\\d{0,15}$';

/** Schema for a duration string in a response, such as `250ms` or `30s`. */
export const durationText = z.string().meta({ pattern: '^\\d+(ms|s)$', description: 'a duration' });

interface TextRule {
  /** Describes a valid value. Error messages put it after "must be". */
  readonly rule: string;
  readonly example: string;
  readonly pattern: string;
}

/** Schema for a string that `parse` converts to a value, such as a duration to ms. */
export function parsedText<Value>(
  parse: (text: string) => Value | undefined,
  { example, pattern, rule }: TextRule,
) {
  return z
    .string({ error: `must be a string such as ${JSON.stringify(example)}` })
    .meta({ pattern, description: rule })
    .transform((text, context) => {
      const value = parse(text);
      if (value !== undefined) return value;
      context.addIssue({ code: 'custom', message: `must be ${rule}, not ${describeValue(text)}` });
      return z.NEVER;
    });
}

const duration = { example: '30s', pattern: DURATION_PATTERN } as const;

export const ttlMs = parsedText(parseTtlMs, { ...duration, rule: TTL_RULE });
export const waitMs = parsedText(parseDuration, { ...duration, rule: DURATION_RULE });
export const leaseId = parsedText(parseLeaseId, {
  example: '17',
  pattern: LEASE_ID,
  rule: 'the id of a lease, a whole number above zero',
});
