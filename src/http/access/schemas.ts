/** Request and response schemas for access control: tokens and their rules. */
import { z } from 'zod';
import { MAX_RULES } from '../../kv/access/access-operations.ts';
import { MAX_RATE_PER_SECOND } from '../../kv/access/rates.ts';
import { isTokenName } from '../../kv/access/rules.ts';
import { parseKey64 } from '../request/key-encoding.ts';
import {
  closedObject,
  COMPONENTS,
  durationText,
  exactlyOne,
  revision,
  ttlMs,
  withRules,
} from '../openapi/building-blocks.ts';
import { BASE64URL } from '../keys/schemas.ts';
import { TRACE_FIELD } from '../response/trace-schema.ts';

const NAME_PATTERN = '^[a-z0-9-]{1,64}$';

const name = z
  .string()
  .refine(isTokenName, 'must be 1 to 64 lower-case letters, digits and hyphens, and not "admin"')
  .meta({ pattern: NAME_PATTERN, description: 'the name of the token' });

const prefix64 = z
  .string()
  .refine(
    (text) => text === '' || parseKey64(text) !== undefined,
    'must be base64url without padding',
  )
  .optional()
  .meta({
    pattern: BASE64URL.replace('+$', '*$'),
    description: 'a prefix that is not UTF-8, in base64url',
  });
const all = z.literal(true).optional();

const ruleShape = {
  allow: z.enum(['read', 'write']).describe('`write` includes `read`'),
  keys: z.string().optional().describe('keys with this prefix; an empty one matches all keys'),
  keys64: prefix64,
  locks: z.string().optional().describe('locks whose name has this prefix'),
  locks64: prefix64,
  leases: all.describe('all leases; ending one deletes its keys'),
  ownLeases: all.describe('the leases that this token has created'),
  cluster: all.describe(
    '`read`: status, metrics, log and events; `write`: members, leader, level and backups',
  ),
  access: all.describe('the tokens themselves; `write` is enough to get every other right'),
};
const THINGS = [
  'keys',
  'keys64',
  'locks',
  'locks64',
  'leases',
  'ownLeases',
  'cluster',
  'access',
] as const;
const oneThing = exactlyOne(...THINGS);

export const ruleSchema = withRules(closedObject(ruleShape), [oneThing])
  .describe('Something that the token may do. Everything else is forbidden.')
  .register(COMPONENTS, { id: 'Rule' });
const toldRules = z.array(withRules(z.object(ruleShape), [oneThing]));

const bound = z.string().optional();
const ownRules = z.array(
  withRules(
    z.object({
      ...ruleShape,
      range: z
        .object({ start: bound, start64: prefix64, end: bound, end64: prefix64 })
        .optional()
        .describe('etcd users only: keys from `start` (inclusive) to `end` (exclusive)'),
      withoutRead: all.describe('with `range`: `write` does not include `read`'),
      ownKeysOnly: all.describe('with `leases`: only if the user may write all their keys'),
    }),
    [exactlyOne(...THINGS, 'range')],
  ),
);

export type RuleJson = z.infer<typeof ruleSchema>;

const rules = z.array(ruleSchema).max(MAX_RULES);
const ratePerSecond = z
  .int()
  .min(1)
  .max(MAX_RATE_PER_SECOND)
  .optional()
  .describe('the rate limit, in requests per second to each replica; unlimited if absent');
const bytesPerSecond = z
  .int()
  .min(1)
  .optional()
  .describe('the limit on written bytes per second at each replica; unlimited if absent');
const RATES = { ratePerSecond, bytesPerSecond };
const CHANGED_RATES = {
  ratePerSecond: ratePerSecond
    .unwrap()
    .nullable()
    .optional()
    .describe('the rate limit, in requests per second to each replica; null for none'),
  bytesPerSecond: bytesPerSecond
    .unwrap()
    .nullable()
    .optional()
    .describe('the limit on written bytes per second at each replica; null for none'),
};

export const createTokenSchema = closedObject({
  name,
  rules,
  ...RATES,
  ttl: ttlMs.optional().describe('the token expires after this time; never if absent'),
  declaredSecret: z
    .string()
    .optional()
    .describe(
      'declares the token with this secret: `synod_NAME_`, and 32 random bytes in base64url',
    ),
})
  .describe('The token to create.')
  .register(COMPONENTS, { id: 'CreateToken' });

export const changeTokenSchema = closedObject({
  rules: rules.optional().describe('all rules that the token has from now on'),
  ...CHANGED_RATES,
})
  .describe('At least one field. One that is left out stays as it is.')
  .register(COMPONENTS, { id: 'ChangeToken' });

export const switchAccessSchema = closedObject({
  enabled: z.boolean().describe('whether clients need a token'),
})
  .describe('Turns access control on or off.')
  .register(COMPONENTS, { id: 'SwitchAccess' });

const remaining = durationText
  .optional()
  .describe('the time until the secret expires; absent if it never does');

export const etag = z
  .string()
  .describe('send it in quotes as `If-Match`, to change only what you have seen');

const tokenShape = { name, rules: toldRules, ...RATES };

export const accessSchema = z
  .object({
    enabled: z.boolean().describe('whether clients need a token'),
    tokens: z.array(
      z.object({
        ...tokenShape,
        createdRevision: revision.describe('the revision that created the token'),
        etag,
        declared: z
          .literal(true)
          .optional()
          .describe('the token was created with `declaredSecret`'),
        ttl: durationText.optional().describe('how long the token lasts after each renewal'),
        remaining,
        expired: z.literal(true).optional().describe('the token is refused until it is renewed'),
        overlapRemaining: durationText
          .optional()
          .describe('how much longer a secret that a renewal has replaced is valid'),
      }),
    ),
    next: z.string().optional().describe('the `cursor` of the next page; absent on the last one'),
  })
  .describe('Access control, with the tokens sorted by name. Their secrets are not stored.')
  .register(COMPONENTS, { id: 'Access' });

export const accessSwitchedSchema = z
  .object({ enabled: z.boolean(), revision, ...TRACE_FIELD })
  .describe('Access control as it is now.')
  .register(COMPONENTS, { id: 'AccessSwitched' });

export const issuedTokenSchema = z
  .object({
    name,
    token: z.string().describe('what clients send as `Authorization: Bearer TOKEN`'),
    revision,
    ...TRACE_FIELD,
  })
  .describe('A token with its secret. This is the only response that ever contains it.')
  .register(COMPONENTS, { id: 'IssuedToken' });

export const changedTokenSchema = z
  .object({ ...tokenShape, revision, ...TRACE_FIELD })
  .describe('The token as it is now.')
  .register(COMPONENTS, { id: 'TokenChanged' });

export const deletedTokenSchema = z
  .object({ name, revision, ...TRACE_FIELD })
  .describe('A token that no longer exists.')
  .register(COMPONENTS, { id: 'TokenDeleted' });

export const selfSchema = z
  .object({
    enabled: z.boolean().describe('whether clients need a token'),
    name: z
      .union([z.string(), z.null()])
      .describe('the token name, or `user:NAME` for a user; null if access control is off'),
    subject: z.string().optional().describe('the subject of the JWT, if the caller has sent one'),
    rules: ownRules,
    ...RATES,
    remaining,
  })
  .describe('What the caller may do.')
  .register(COMPONENTS, { id: 'OwnAccess' });

const userShape = { name: z.string().describe('the name of the user'), ...RATES };

export const usersSchema = z
  .object({ users: z.array(z.object({ ...userShape, etag })) })
  .describe("etcd's users with their rates, sorted by name.")
  .register(COMPONENTS, { id: 'Users' });

export const setUserRatesSchema = closedObject(CHANGED_RATES)
  .describe('One rate or both. One that is left out stays as it is.')
  .register(COMPONENTS, { id: 'SetUserRates' });

export const changedUserSchema = z
  .object({ ...userShape, revision, ...TRACE_FIELD })
  .describe('The user as it is now.')
  .register(COMPONENTS, { id: 'UserChanged' });
