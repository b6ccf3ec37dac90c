/** The fields of etcd's responses that workloads use. What is 0, false or empty may be left out. */
import { z } from 'zod';
import { toText } from '../../etcd-wire/wire.ts';

const whole = z
  .string()
  .regex(/^-?\d+$/)
  .default('0')
  .transform(Number);
/** Ids have 64 bits. */
const id = z.string().default('0');
const text = z.base64().default('').transform(toText);
const flag = z.boolean().default(false);
const header = z.object({ revision: whole });

const keyValue = z.object({
  key: text,
  value: text,
  create_revision: whole,
  mod_revision: whole,
  version: whole,
});
const range = z.object({ header, kvs: z.array(keyValue).default([]), more: flag, count: whole });
const put = z.object({ header, prev_kv: keyValue.optional() });
const deleteRange = z.object({ header, deleted: whole });

export type KeyValue = z.infer<typeof keyValue>;

export interface TxnResponse {
  readonly succeeded: boolean;
  readonly responses: readonly ResponseOp[];
}

export interface ResponseOp {
  readonly response_range?: z.infer<typeof range> | undefined;
  readonly response_put?: z.infer<typeof put> | undefined;
  readonly response_delete_range?: z.infer<typeof deleteRange> | undefined;
  readonly response_txn?: TxnResponse | undefined;
}

const responseOp: z.ZodType<ResponseOp> = z.object({
  response_range: range.optional(),
  response_put: put.optional(),
  response_delete_range: deleteRange.optional(),
  response_txn: z.lazy(() => nestedTxn).optional(),
});
const nestedTxn = z.object({ succeeded: flag, responses: z.array(responseOp).default([]) });

const event = z.object({
  type: z.enum(['PUT', 'DELETE']).default('PUT'),
  kv: keyValue,
  prev_kv: keyValue.optional(),
});

const SCHEMAS = {
  range,
  put,
  deleteRange,
  txn: nestedTxn.extend({ header }),
  watch: z.object({
    header,
    created: flag,
    canceled: flag,
    compact_revision: whole,
    cancel_reason: z.string().default(''),
    events: z.array(event).default([]),
  }),
  grant: z.object({ ID: id, TTL: whole }),
  revoke: z.object({ header }),
  keepAlive: z.object({ TTL: whole }),
  lock: z.object({ key: text }),
  unlock: z.object({ header }),
};

export type Responses = { [Name in keyof typeof SCHEMAS]: z.infer<(typeof SCHEMAS)[Name]> };

export const RESPONSES: { [Name in keyof Responses]: z.ZodType<Responses[Name]> } = SCHEMAS;
