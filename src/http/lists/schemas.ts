/** Response schemas for lists, counts and range deletes. */
import { z } from 'zod';
import {
  cutSchema,
  deleteDoneSchema,
  ITEM_SHAPE,
  itemSchema,
  keyed,
  keyNameSchema,
  next,
} from '../keys/schemas.ts';
import { COMPONENTS, revision } from '../openapi/building-blocks.ts';
import { TRACE_FIELD } from '../response/trace-schema.ts';

export const deletedItems = z
  .array(itemSchema)
  .describe('the deleted items, in the order of their keys');

const hint = z
  .string()
  .optional()
  .describe('advice for people, if a prefix with `*` or `+` matches nothing');

export const deleteRangeResponseSchema = z
  .union([
    deleteDoneSchema,
    z.object({ deleted: z.int().min(0), revision, prev: deletedItems, ...TRACE_FIELD }),
    cutSchema,
  ])
  .describe('The response to the deletion of a range. If it has `prev`, that is a list.')
  .register(COMPONENTS, { id: 'DeleteRangeAnswer' });

export const count = z
  .int()
  .min(0)
  .describe('the number of keys in the range, ignoring limit and filters');

const previewSchema = keyed({
  ...ITEM_SHAPE,
  size: z.int().min(0).describe('the size of the whole value, in bytes'),
  time: z.string().optional().describe('when it was written, in ISO 8601, if the history has that'),
})
  .describe('An item with only the start of its value.')
  .register(COMPONENTS, { id: 'Preview' });

export const listLineSchema = z
  .union([itemSchema, keyNameSchema, previewSchema])
  .describe('An item; with `keys`, only its key; with `preview`, its preview.')
  .register(COMPONENTS, { id: 'ListLine' });

export const listPageSchema = z
  .object({
    revision,
    items: z.array(listLineSchema),
    prefixes: z
      .array(keyNameSchema)
      .describe('one for each group of keys, up to and including the delimiter'),
    next,
    count: count.optional(),
    hint,
  })
  .describe('One page of a list.')
  .register(COMPONENTS, { id: 'ListPage' });

export const countSchema = z
  .object({ revision, count: z.int().min(0), hint })
  .describe('How many keys there are.')
  .register(COMPONENTS, { id: 'Count' });

export const listResponseSchema = z
  .union([listPageSchema, countSchema])
  .describe('One page or, with `count`, the number of keys.')
  .register(COMPONENTS, { id: 'ListAnswer' });
