/** The tokens, quotas and settings of members that the chart's values declare. */
import { z } from 'zod';
import { ruleOf } from '../cli/cluster/rule-text.ts';
import { parseSize } from '../cli/sizes.ts';
import { MAX_RULES } from '../kv/access/access-operations.ts';
import { MAX_RATE_PER_SECOND } from '../kv/access/rates.ts';
import { isTokenName } from '../kv/access/rules.ts';
import { isPrefix, keyFromText } from '../kv/key.ts';
import { MAX_QUOTA_PREFIX_BYTES } from '../kv/quotas/quota.ts';
import { messageOf } from '../runtime/errors.ts';

/** Values are written as for the CLI. zod adds the path of a value that its parser refuses. */
function parsedBy<T>(parse: (text: string) => T) {
  return z.coerce.string().transform((text, context) => {
    try {
      return parse(text);
    } catch (error) {
      context.addIssue(messageOf(error));
      return z.NEVER;
    }
  });
}

function isKeyPrefix(text: string): boolean {
  const prefix = keyFromText(text);
  return prefix !== undefined && isPrefix(prefix);
}

const NO_PREFIX = 'no key can have this prefix';
const size = parsedBy((text) => parseSize('size', text));
const rules = (allow: 'read' | 'write') =>
  parsedBy((text) => ruleOf(allow, text))
    .refine(({ keys, locks }) => isKeyPrefix(keys ?? locks ?? ''), NO_PREFIX)
    .array()
    .default([]);

const token = z
  .object({
    name: z.string().refine(isTokenName, 'choose another name'),
    /** Absent if only a service account signs in as this token. */
    secretName: z.string().optional(),
    read: rules('read'),
    write: rules('write'),
    rate: z.int().min(1).max(MAX_RATE_PER_SECOND).optional(),
    byteRate: size.refine((bytes) => bytes > 0, 'leave it out for no limit').optional(),
  })
  .transform(({ byteRate, rate, read, write, ...names }) => ({
    ...names,
    rules: [...read, ...write],
    ratePerSecond: rate,
    bytesPerSecond: byteRate,
  }))
  .refine(
    (one) => one.rules.length > 0 && one.rules.length <= MAX_RULES,
    `a token needs 1 to ${MAX_RULES} rules, such as write: [keys:app/]`,
  );

const quota = z
  .object({
    prefix: z
      .string()
      .refine(isKeyPrefix, NO_PREFIX)
      .refine(
        (text) => Buffer.byteLength(text) <= MAX_QUOTA_PREFIX_BYTES,
        `must have at most ${MAX_QUOTA_PREFIX_BYTES} bytes`,
      ),
    keys: z.int().min(0).optional(),
    bytes: size.optional(),
  })
  .refine(({ bytes, keys }) => (keys ?? bytes) !== undefined, 'a quota needs keys, bytes or both')
  .transform(({ bytes = null, keys = null, prefix }) => ({
    prefix,
    maxKeys: keys,
    maxBytes: bytes,
  }));

const memberSettings = z.object({ priority: z.int(), readLeaseMs: z.int() }).partial();

export const DECLARATIONS = {
  tokens: z.record(z.string(), token),
  quotas: z
    .array(quota)
    .refine(
      (all) => new Set(all.map(({ prefix }) => prefix)).size === all.length,
      'two quotas have the same prefix',
    ),
  /** By the member's id. */
  members: z.record(z.string(), memberSettings),
};

export type DeclaredToken = z.infer<typeof token>;
export type TokenWithSecret = DeclaredToken & { readonly secretName: string };
export type MemberSettings = z.infer<typeof DECLARATIONS.members>;

export function hasSecret(one: DeclaredToken): one is TokenWithSecret {
  return one.secretName !== undefined;
}
