/** The issuers whose JWTs a replica accepts, and the rules that map a JWT to a token. */
import { z } from 'zod';
import { isTokenName } from '../kv/access/rules.ts';
import { isObject } from '../runtime/json-object.ts';

type Exact = string | number | boolean;

/**
 * The values that claims must have. An object names some of the claims inside a claim, and a list
 * some of its members. A single value never matches a member, so a rule says when it means one.
 */
export interface WantedClaims {
  readonly [name: string]: Exact | Exact[] | WantedClaims;
}

const MAX_ISSUERS = 16;
const EXACT_TYPES: ReadonlySet<string> = new Set(['string', 'number', 'boolean']);

/**
 * The issuers that give anyone a JWT for any audience, and their claims that say whose job it is.
 * `job_workflow_ref` is not among them, because any repository may call a public workflow.
 */
const SHARED_ISSUERS: ReadonlyMap<string, readonly string[]> = new Map([
  [
    'https://token.actions.githubusercontent.com',
    [
      'repository_id',
      'repository',
      'repository_owner_id',
      'repository_owner',
      'workflow_ref',
      'enterprise_id',
      'enterprise',
      'sub',
    ],
  ],
  [
    'https://gitlab.com',
    [
      'project_id',
      'project_path',
      'namespace_id',
      'namespace_path',
      'job_project_id',
      'job_project_path',
      'job_namespace_id',
      'job_namespace_path',
      'sub',
    ],
  ],
]);

const text = z.string().min(1);

const exact = text.refine((given) => given === given.trim(), 'begins or ends with a space');

const ruleSchema = z
  .strictObject({
    subject: exact
      .refine(
        (given) => !given.includes('*'),
        'has a *, but rules have no wildcards: match claims instead, such as the repository',
      )
      .exactOptional(),
    claims: z
      // Not `z.record`, which would drop a claim named `__proto__`, and so widen the rule.
      .unknown()
      .transform((value, context) => {
        if (isWantedClaims(value)) return value;
        const message =
          'must name at least one claim, each with a string, a number, a boolean, a list of those, or such an object';
        context.addIssue({ code: 'custom', message });
        return z.NEVER;
      })
      .exactOptional(),
    token: z
      .string()
      .refine(isTokenName, 'must be the name of a token, and cannot be "admin" or a user'),
  })
  .refine(
    ({ claims, subject }) => (subject ?? claims) !== undefined,
    'needs a subject or claims, or everyone whom the issuer knows could sign in',
  );

const issuerSchema = z
  .strictObject({
    issuer: exact,
    audience: exact,
    keysFile: text.exactOptional(),
    keysUrl: text
      .refine(isKeysUrl, 'must be a URL that begins with https://, without a user or password')
      .exactOptional(),
    caFile: text.exactOptional(),
    keysTokenFile: text.exactOptional(),
    rules: z.array(ruleSchema),
  })
  .refine(
    ({ keysFile, keysUrl }) => (keysFile === undefined) !== (keysUrl === undefined),
    'needs either keysFile or keysUrl',
  )
  .refine(
    ({ caFile, keysTokenFile, keysUrl }) =>
      keysUrl !== undefined || (caFile ?? keysTokenFile) === undefined,
    'caFile and keysTokenFile need keysUrl',
  )
  .superRefine(({ issuer, rules }, context) => {
    const owners = SHARED_ISSUERS.get(issuer);
    if (owners === undefined) return;
    const message = `would let in anyone with an account at this issuer: add a subject, or one of the claims ${owners.join(', ')}`;
    for (const [at, { claims = {}, subject }] of rules.entries()) {
      if (subject === undefined && !owners.some((name) => Object.hasOwn(claims, name)))
        context.addIssue({ code: 'custom', message, path: ['rules', at] });
    }
  });

export const jwtSchema = z.strictObject({
  issuers: z
    .array(issuerSchema)
    .max(MAX_ISSUERS)
    .refine(
      (issuers) => new Set(issuers.map(({ issuer }) => issuer)).size === issuers.length,
      'has the same issuer twice',
    )
    .exactOptional()
    .describe(
      'issuers whose JWTs are accepted in place of a token, each with its audience, its keys ' +
        'and the rules that name the token',
    ),
});

export type IssuerSettings = Readonly<z.output<typeof issuerSchema>>;

function isWantedClaims(value: unknown): value is WantedClaims {
  const values = isObject(value) ? Object.values(value) : [];
  return values.length > 0 && values.every((one) => isExactOrList(one) || isWantedClaims(one));
}

/** An empty list would match every claim. */
function isExactOrList(value: unknown): boolean {
  const members = [value].flat();
  return members.length > 0 && members.every((member) => EXACT_TYPES.has(typeof member));
}

function isKeysUrl(given: string): boolean {
  if (!URL.canParse(given)) return false;
  const { password, protocol, username } = new URL(given);
  return protocol === 'https:' && username === '' && password === '';
}
