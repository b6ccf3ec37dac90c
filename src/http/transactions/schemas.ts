/**
 * The body of `POST /v1/txn`. Sizes and base64 are checked afterwards, in
 * transaction-body.ts.
 */
import { z } from 'zod';
import { NOTE } from '../request/note.ts';
import { ORDERS } from '../../kv/list-selection.ts';
import { DEFAULT_CONTENT_TYPE, isMediaType, MEDIA_TYPE_PATTERN } from '../request/headers.ts';
import { LIST_OPTION_PARAMETERS } from '../lists/list-options.ts';
import { MAX_WHOLE } from '../request/query.ts';
import { parseKey64 } from '../request/key-encoding.ts';
import {
  atLeastOne,
  atMostOne,
  closedObject,
  COMPONENTS,
  exactlyOne,
  leaseId,
  notWith,
  onlyWith,
  revision,
  type Rule,
  ttlMs,
  withRules,
} from '../openapi/building-blocks.ts';
import { BASE64URL, cutSchema, itemSchema, keyed, prevSchema, putShape } from '../keys/schemas.ts';
import { count, deletedItems, listLineSchema } from '../lists/schemas.ts';
import { TRACE_FIELD } from '../response/trace-schema.ts';

const BASE64 = '^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$';
const key = {
  key: z.string().min(1).optional(),
  key64: z
    .string()
    .refine((text) => parseKey64(text) !== undefined, 'must be base64url without padding')
    .optional()
    .meta({ pattern: BASE64URL, description: 'instead of `key`: any bytes, in base64url' }),
};
const oneKey = exactlyOne('key', 'key64');

/** A prefix or range bound. Unlike a key, it may be empty. */
const bound = z.string().optional();
const bound64 = z
  .string()
  .refine(
    (text) => text === '' || parseKey64(text) !== undefined,
    'must be base64url without padding',
  )
  .optional()
  .meta({ pattern: BASE64URL.replace('+$', '*$') });

const range = {
  prefix: bound,
  prefix64: bound64,
  start: bound,
  start64: bound64,
  end: bound,
  end64: bound64,
};
const RANGE_FIELDS = Object.keys(range);
const boundsOnce = ['prefix', 'start', 'end'].map((name) => notWith(name, `${name}64`));

const content = {
  value: z.string().optional(),
  encoding: z
    .enum(['utf8', 'base64'])
    .optional()
    .describe('the encoding of `value`; defaults to utf8'),
};

/** Documents the base64 rule in the JSON Schema. It is enforced when the value is decoded. */
const valueInBase64: Rule = {
  breach: () => undefined,
  schema: {
    if: { required: ['encoding'], properties: { encoding: { const: 'base64' } } },
    // oxlint-disable-next-line no-thenable -- `then` is a JSON Schema keyword
    then: { properties: { value: { pattern: BASE64 } } },
  },
};

const existsCompared: Rule = {
  breach: ({ exists, op }) =>
    exists !== undefined && (op === '<' || op === '>')
      ? 'has `exists`, which can only be compared with = and !='
      : undefined,
  schema: {
    if: { required: ['exists'] },
    // oxlint-disable-next-line no-thenable -- `then` is a JSON Schema keyword
    then: { properties: { op: { enum: ['=', '!='] } } },
  },
};

const number = z.int().min(0).max(MAX_WHOLE);

const guardShape = closedObject({
  ...key,
  ...range,
  revision: number.optional().describe('0 if the key does not exist'),
  version: number.optional().describe('0 if the key does not exist'),
  createRevision: number.optional().describe('0 if the key does not exist'),
  lease: leaseId.nullable().optional().describe('null if the key has no lease or does not exist'),
  ...content,
  exists: z.boolean().optional(),
  op: z
    .enum(['=', '!=', '<', '>'])
    .optional()
    .describe('how to compare the key with the given value; defaults to ='),
});

export const guardSchema = withRules(guardShape, [
  atLeastOne(['key', 'key64', ...RANGE_FIELDS], 'has no `key`, and no `prefix`, `start` or `end`'),
  notWith('key', 'key64', ...RANGE_FIELDS),
  notWith('key64', ...RANGE_FIELDS),
  ...boundsOnce,
  exactlyOne('revision', 'version', 'createRevision', 'lease', 'value', 'exists'),
  onlyWith('encoding', 'value'),
  valueInBase64,
  existsCompared,
])
  .describe(
    'A condition on one key, or on every key of a range. A range without keys counts as an absent key.',
  )
  .register(COMPONENTS, { id: 'Guard' });

const prev = z.boolean().optional().describe('adds `prev` to the result: what was there before');

const put = withRules(
  closedObject({
    op: z.literal('put'),
    ...key,
    ...content,
    contentType: z
      .string()
      .refine(isMediaType, 'must be a media type such as text/plain')
      .optional()
      .meta({
        pattern: MEDIA_TYPE_PATTERN,
        description: `${DEFAULT_CONTENT_TYPE} unless given`,
      }),
    ttl: ttlMs.optional(),
    lease: leaseId.optional(),
    keepValue: z
      .literal(true)
      .optional()
      .describe('instead of `value`: the key must exist, and keeps its value and content type'),
    keepLifetime: z
      .literal(true)
      .optional()
      .describe('the key must exist, and keeps its lease or the time at which it expires'),
    prev,
  }),
  [
    oneKey,
    exactlyOne('value', 'keepValue'),
    notWith('keepValue', 'encoding', 'contentType'),
    valueInBase64,
    atMostOne('ttl', 'lease'),
    notWith('keepLifetime', 'ttl', 'lease'),
  ],
);

const get = withRules(closedObject({ op: z.literal('get'), ...key }), [oneKey]);
const deleteKey = withRules(closedObject({ op: z.literal('delete'), ...key, prev }), [oneKey]);

/** An empty prefix needs `all`, or one unset variable in a script could delete everything. */
const allWithEmptyPrefix: Rule = {
  breach: ({ all, prefix, prefix64 }) =>
    all !== true && (prefix === '' || prefix64 === '')
      ? 'has an empty prefix, which deletes every key: confirm that with "all": true'
      : undefined,
  schema: {
    anyOf: [
      { required: ['all'] },
      { properties: { prefix: { minLength: 1 }, prefix64: { minLength: 1 } } },
    ],
  },
};

const deletePrefix = withRules(
  closedObject({
    op: z.literal('deletePrefix'),
    prefix: bound,
    prefix64: bound64,
    all: z.literal(true).optional().describe('required with an empty prefix'),
    prev,
  }),
  [exactlyOne('prefix', 'prefix64'), allWithEmptyPrefix],
);

const START_FIELDS = ['prefix', 'prefix64', 'start', 'start64'];

const allWithEmptyStart: Rule = {
  breach: (json) =>
    json['all'] !== true && START_FIELDS.some((name) => json[name] === '')
      ? 'has an empty prefix or start, which matches every key: confirm that with "all": true'
      : undefined,
  schema: {
    anyOf: [
      { required: ['all'] },
      { properties: Object.fromEntries(START_FIELDS.map((name) => [name, { minLength: 1 }])) },
    ],
  },
};

const deleteRange = withRules(
  closedObject({
    op: z.literal('deleteRange'),
    ...range,
    all: z.literal(true).optional().describe('required with an empty prefix or start'),
    prev,
  }),
  [atLeastOne(RANGE_FIELDS, 'has no `prefix`, `start` or `end`'), ...boundsOnce, allWithEmptyStart],
);

function revisionBound(name: keyof typeof LIST_OPTION_PARAMETERS) {
  return number.min(1).optional().describe(LIST_OPTION_PARAMETERS[name].description);
}

const list = withRules(
  closedObject({
    op: z.literal('list'),
    ...range,
    limit: z.int().min(1).optional().describe('at most `listItems`'),
    keys: z.boolean().optional().describe('return only the keys'),
    count: z
      .boolean()
      .optional()
      .describe(
        'adds `count` to the result: the number of keys in the range, ignoring limit and filters',
      ),
    order: z.enum(ORDERS).optional().describe(LIST_OPTION_PARAMETERS.order.description),
    descending: z.boolean().optional().describe(LIST_OPTION_PARAMETERS.descending.description),
    minRevision: revisionBound('minRevision'),
    maxRevision: revisionBound('maxRevision'),
    minCreateRevision: revisionBound('minCreateRevision'),
    maxCreateRevision: revisionBound('maxCreateRevision'),
  }),
  [atMostOne('prefix', 'prefix64'), atMostOne('start', 'start64'), atMostOne('end', 'end64')],
);

const incr = withRules(
  closedObject({ op: z.literal('incr'), ...key, incr: z.int().min(-MAX_WHOLE).max(MAX_WHOLE) }),
  [oneKey],
);

const innerActions = z.array(z.lazy((): z.ZodType<ActionJson> => actionSchema));

export const innerTransactionSchema = closedObject({
  op: z.literal('txn'),
  // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
  then: innerActions.describe('the actions if all guards hold'),
  if: z.array(guardSchema).optional().describe('evaluated before the outermost transaction writes'),
  else: innerActions.optional().describe('the actions if a guard does not hold; none by default'),
});

const OPS = 'must be put, delete, deletePrefix, deleteRange, get, list, incr or txn';
const SIMPLE_ACTIONS = [put, deleteKey, deletePrefix, deleteRange, get, list, incr] as const;

export const actionSchema: z.ZodType<ActionJson> = z
  .discriminatedUnion('op', [...SIMPLE_ACTIONS, innerTransactionSchema], {
    error: (issue) => (issue.code === 'invalid_union' ? OPS : undefined),
  })
  .describe('A read or write of one key or of a range, or an inner transaction.')
  .register(COMPONENTS, { id: 'Action' });

export const transactionSchema = closedObject({
  // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
  then: z.array(actionSchema).describe('the actions if all guards hold'),
  if: z.array(guardSchema).optional(),
  else: z
    .array(actionSchema)
    .optional()
    .describe('the actions if a guard does not hold; without it, the response is then a 412'),
  note: z.string().optional().describe(NOTE.description),
})
  .describe(
    'Guards, and the actions to do if they hold or if they do not. All actions are done, or none.',
  )
  .register(COMPONENTS, { id: 'Transaction' });

export type GuardJson = z.infer<typeof guardSchema>;
export type SimpleActionJson = z.infer<(typeof SIMPLE_ACTIONS)[number]>;
export type ActionJson = SimpleActionJson | ({ readonly op: 'txn' } & TransactionJson);

export interface TransactionJson {
  readonly if?: readonly GuardJson[] | undefined;
  readonly then: readonly ActionJson[];
  readonly else?: readonly ActionJson[] | undefined;
  /** Only in the outermost transaction. */
  readonly note?: string | undefined;
}

const increment = keyed({ value: z.int(), ...putShape });

const listed = z.object({
  items: z.array(listLineSchema),
  more: z.boolean(),
  count: count.optional(),
});

export const actionResultSchema: z.ZodType = z
  .union([
    itemSchema,
    z.null(),
    keyed({ ...putShape, prev: prevSchema.optional() }),
    increment,
    z.object({ deleted: z.int().min(0), prev: z.union([prevSchema, deletedItems]).optional() }),
    listed,
    z.object({ succeeded: z.boolean(), results: z.array(z.lazy(() => actionResultSchema)) }),
  ])
  .describe('The result of one action of a transaction.')
  .register(COMPONENTS, { id: 'ActionResult' });

export const transactionDoneSchema = z
  .object({
    succeeded: z.boolean().describe('whether all guards held'),
    revision,
    results: z.array(actionResultSchema).describe('one for each action, in the same order'),
    ...TRACE_FIELD,
  })
  .describe('The result of a transaction.')
  .register(COMPONENTS, { id: 'TransactionDone' });

export const transactionResponseSchema = z
  .union([transactionDoneSchema, cutSchema])
  .describe('The response to a transaction.')
  .register(COMPONENTS, { id: 'TransactionAnswer' });
