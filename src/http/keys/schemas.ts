/** Schemas for keys, items, and the responses to single-key reads and writes. */
import { z } from 'zod';
import {
  COMPONENTS,
  durationText,
  exactlyOne,
  LEASE_ID,
  revision,
  withRules,
} from '../openapi/building-blocks.ts';
import { TRACE_FIELD } from '../response/trace-schema.ts';

export const BASE64URL = '^[A-Za-z0-9_-]+$';

/** `key64` is used if the key is not UTF-8. */
export const KEY_SHAPE = {
  key: z.string().min(1).optional().describe('the key, if it is UTF-8'),
  key64: z.string().optional().meta({
    pattern: BASE64URL,
    description: 'the bytes of the key in base64url, if it is not UTF-8',
  }),
};

export function keyed<Shape extends z.ZodRawShape>(shape: Shape) {
  return withRules(z.object({ ...KEY_SHAPE, ...shape }), [exactlyOne('key', 'key64')]);
}

/** Schema for a key without its value or metadata. */
export const keyNameSchema = z
  .union([z.string(), z.object({ key64: z.string().meta({ pattern: BASE64URL }) })])
  .describe('A key: a string or, if it is not UTF-8, its bytes in base64url.')
  .register(COMPONENTS, { id: 'KeyName' });

export const ITEM_SHAPE = {
  value: z.string().describe('the value, encoded as `encoding` says'),
  encoding: z.enum(['utf8', 'base64']),
  contentType: z.string(),
  createRevision: revision.describe('the revision that created the key'),
  revision: revision.describe('the revision that last changed it'),
  version: z.int().min(1).describe('how many times the key was written since it was created'),
  ttl: durationText.optional().describe('the remaining time to live, if it has one'),
  lease: z
    .string()
    .optional()
    .meta({ pattern: LEASE_ID, description: 'the id of its lease, if it has one' }),
};

export const itemSchema = keyed(ITEM_SHAPE)
  .describe('A key with its value and metadata.')
  .register(COMPONENTS, { id: 'Item' });

export const prevSchema = z
  .union([itemSchema, z.null()])
  .describe('the item before the write, or null if there was none');

export const next = z
  .union([z.string(), z.null()])
  .describe('the cursor of the next page, or null on the last page');

export const cutSchema = z
  .object({
    succeeded: z.boolean().optional().describe('in a transaction: whether `then` ran'),
    revision,
    truncated: z.literal(true),
  })
  .describe(
    'The stored first response to an `Idempotency-Key`, cut short because it was too long to keep.',
  )
  .register(COMPONENTS, { id: 'Cut' });

export const putShape = { revision, version: z.int().min(1), created: z.boolean() };

export const putDoneSchema = keyed({
  ...putShape,
  prev: prevSchema.optional(),
  ...TRACE_FIELD,
})
  .describe('The result of a put.')
  .register(COMPONENTS, { id: 'PutDone' });

export const deleteDoneSchema = z
  .object({ deleted: z.int().min(0), revision, prev: prevSchema.optional(), ...TRACE_FIELD })
  .describe('The result of a delete.')
  .register(COMPONENTS, { id: 'DeleteDone' });

export const putResponseSchema = z
  .union([putDoneSchema, cutSchema])
  .describe('The response to a put.')
  .register(COMPONENTS, { id: 'PutAnswer' });

export const deleteResponseSchema = z
  .union([deleteDoneSchema, cutSchema])
  .describe('The response to a delete.')
  .register(COMPONENTS, { id: 'DeleteAnswer' });

export const authorSchema = z
  .object({
    type: z.enum(['token', 'user', 'expiry']),
    name: z.string().optional().describe('the name of the token or user'),
    subject: z.string().optional().describe('the subject of the JWT that signed in as the token'),
    createdRevision: revision
      .optional()
      .describe('the revision that created the token or user: a later one of its name has another'),
    removed: z.literal(true).optional().describe('the token or user has been removed since'),
  })
  .describe(
    'Who made a revision, or holds a lock. Names are shown to callers who may read `access`, or may write the lock or a key that the response lists for the revision.',
  )
  .register(COMPONENTS, { id: 'Author' });

export type AuthorJson = z.infer<typeof authorSchema>;

export const noteSchema = z
  .string()
  .describe('the note of the revision, if the caller may read all keys that it changed');

export const historyPageSchema = z
  .object({
    revision,
    items: z.array(z.union([itemSchema, z.object({ revision, deleted: z.literal(true) })])),
    times: z
      .array(z.union([z.string(), z.null()]))
      .optional()
      .describe('when each item was written, in ISO 8601; null if that is no longer known'),
    authors: z
      .array(z.union([authorSchema, z.null()]))
      .optional()
      .describe('who wrote each item; null if that is unknown or hidden'),
    notes: z.array(z.union([noteSchema, z.null()])).optional(),
    next,
  })
  .describe('One page of the revisions of a key, newest first.')
  .register(COMPONENTS, { id: 'HistoryPage' });
