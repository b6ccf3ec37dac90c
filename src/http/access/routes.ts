/**
 * `/v1/access`: turns access control on or off, and manages tokens and the rates of users. A
 * token's secret is generated here, unless it is declared. The cluster stores only its hash.
 *
 * Repeating a change does no harm, so none of these requests takes an `Idempotency-Key`. If the
 * response to creating a token is lost, the name stays taken: renew the token to get a new secret.
 */
import type { FastifyInstance } from 'fastify';
import { hashOfToken } from '../../api/access/access-control.ts';
import { drawTokenText, isTokenText } from '../../api/access/token-text.ts';
import { anyRules } from '../../api/caller.ts';
import type { ReplicaApi } from '../../host/api.ts';
import type { IssuedToken } from '../../kv/access/access-records.ts';
import { tagOfToken, tagOfUser } from '../../kv/access/grant-tags.ts';
import { GRANT_FIELDS } from '../../kv/access/kept-fields.ts';
import type { Rates } from '../../kv/access/rates.ts';
import {
  ADMIN_RULES,
  isTokenName,
  mayWriteAccess,
  type Rule,
  type Rules,
  type Token,
} from '../../kv/access/rules.ts';
import { MAX_USER_NAME_BYTES } from '../../kv/access/users.ts';
import { compareKeys, isPrefix, type Key, keyFromText } from '../../kv/key.ts';
import { notice } from '../../notices/notice.ts';
import { CONDITION_HEADERS, writeIfMatching } from './admin-condition.ts';
import { jsonExpiry, jsonRemaining, parseRenewal, RENEWAL_PARAMETERS } from './expiry-fields.ts';
import { changeGrant } from './grant-change.ts';
import { lacksRight } from './refusals.ts';
import type { HttpExchange } from '../exchange.ts';
import { Problem, problemOf } from '../problem.ts';
import { invalidJson } from '../request/strict-json.ts';
import { expectNoBody, expectNoInput, readJson } from '../request/body.ts';
import { consistencyHeaders, parseReadOptions, readWith } from '../request/consistency.ts';
import { digestOf, formatCursor, parseCursor } from '../request/cursor.ts';
import { jsonBytesField, jsonOfUtf8, parseKey64 } from '../request/key-encoding.ts';
import { redirectsToLeader } from '../request/prefer-header.ts';
import {
  CURSOR,
  parseQuery,
  type Query,
  READ_PARAMETERS,
  WRITE_PARAMETERS,
} from '../request/query.ts';
import { quoteBytes } from '../request/quoting.ts';
import { bytesIn } from '../request/target.ts';
import { parseWriteOptions, write, type WriteOptions } from '../request/write.ts';
import {
  accessSchema,
  accessSwitchedSchema,
  changedTokenSchema,
  changedUserSchema,
  changeTokenSchema,
  createTokenSchema,
  deletedTokenSchema,
  issuedTokenSchema,
  type RuleJson,
  selfSchema,
  setUserRatesSchema,
  switchAccessSchema,
  usersSchema,
} from './schemas.ts';
import { respondInPieces, whenRoom } from '../response/backpressure.ts';
import { TOKEN_NOT_FOUND, USER_NOT_FOUND } from '../response/outcome.ts';
import { withCommas } from '../response/json-pieces.ts';
import {
  COMMON_PROBLEMS,
  CONSISTENCY_HEADERS,
  JSON_PROBLEMS,
  JSON_TYPE,
  jsonResponse,
  LOCAL_READ_PROBLEMS,
  NO_BODY_PROBLEMS,
  NOT_DONE,
  OUTCOME_UNKNOWN,
  type PathParameter,
  READ_HEADERS,
  READ_PROBLEMS,
  type RouteSpec,
  UNSUPPORTED_CONDITION_PROBLEMS,
} from '../route-spec.ts';
import { route } from '../router.ts';

export async function accessRoutes(app: FastifyInstance): Promise<void> {
  app.get('/v1/access', route(ACCESS, serveAccess));
  app.put('/v1/access', route(SWITCH, serveSwitch));
  app.get('/v1/access/self', route(SELF, serveSelf));
  app.post('/v1/access/tokens', route(CREATE_TOKEN, serveCreateToken));
  app.post('/v1/access/tokens/:name(.+)/renew', route(RENEW_TOKEN, serveRenewToken));
  app.put('/v1/access/tokens/:name(.+)', route(CHANGE_TOKEN, serveChangeToken));
  app.delete('/v1/access/tokens/:name(.+)', route(DELETE_TOKEN, serveDeleteToken));
  app.get('/v1/access/users', route(USERS, serveUsers));
  app.put('/v1/access/users/:name(.+)/rates', route(USER_RATES, serveUserRates));
}

const TOKEN_IN_PATH: PathParameter = {
  name: 'name',
  description: 'The name of a token.',
  schema: { type: 'string', pattern: '^[a-z0-9-]{1,64}$' },
};

const RULES = '"rules":[{"allow":"write","keys":"web/"},{"allow":"read","cluster":true}]';

/** Spec fields shared by all routes that change access control. */
const change = {
  tag: 'Access',
  access: 'writeAccess',
  query: WRITE_PARAMETERS,
  headers: ['Prefer'],
} as const;

const CHANGE_PROBLEMS = [
  ...COMMON_PROBLEMS,
  ...UNSUPPORTED_CONDITION_PROBLEMS,
  ...NOT_DONE,
  ...OUTCOME_UNKNOWN,
  'access_refused',
] as const;

const GRANT_PARAMETERS = {
  partial: {
    type: 'flag',
    description: 'Has no effect. The client of 0.9.0 sends it.',
  },
  ...WRITE_PARAMETERS,
} as const;

const ACCESS = {
  id: 'getAccess',
  tag: 'Access',
  summary: 'List the tokens',
  description:
    'Whether clients need a token, and what each token may do. Secrets are not stored. ' +
    'A page ends at `listBytes`, and shows its tokens as they are when it is read.',
  access: 'readAccess',
  query: { cursor: CURSOR, ...READ_PARAMETERS },
  headers: READ_HEADERS,
  responses: {
    200: {
      description: 'All tokens, or one page of them.',
      headers: ['Synod-Consistency'],
      optionalHeaders: ['Synod-Staleness'],
      content: { 'application/json': { type: 'json', schema: accessSchema } },
    },
  },
  problems: [...READ_PROBLEMS, 'invalid_cursor'],
  problemHeaders: { 404: CONSISTENCY_HEADERS },
  example: {},
} as const satisfies RouteSpec;

const SELF = {
  id: 'getOwnAccess',
  tag: 'Access',
  summary: 'Show what the caller may do',
  description: 'The rules of the token that the request was sent with, as this replica knows them.',
  access: 'anyToken',
  query: {},
  headers: [],
  responses: {
    200: jsonResponse(selfSchema, 'The rules.'),
  },
  problems: LOCAL_READ_PROBLEMS,
  example: {},
} as const satisfies RouteSpec;

const SWITCH = {
  ...change,
  id: 'switchAccess',
  summary: 'Turn access control on or off',
  description:
    'Access control begins by itself when a replica with an admin token leads the cluster. What ' +
    'you decide here holds until you decide otherwise, also after a restart. Tokens are kept.',
  body: { type: 'json', schema: switchAccessSchema, limit: 'jsonBytes' },
  responses: {
    200: jsonResponse(accessSwitchedSchema, 'Access control is in the requested state.'),
  },
  problems: [...CHANGE_PROBLEMS, ...JSON_PROBLEMS],
  example: { headers: JSON_TYPE, body: '{"enabled":false}' },
} as const satisfies RouteSpec;

const CREATE_TOKEN = {
  ...change,
  id: 'createToken',
  summary: 'Create a token',
  description:
    "The token's secret is returned only in this response. If there is no room, the token that " +
    'expired first is removed. A declared token can be declared again, with the same or other fields; ' +
    'the name of any other token is refused.',
  body: { type: 'json', schema: createTokenSchema, limit: 'jsonBytes' },
  responses: {
    201: jsonResponse(issuedTokenSchema, 'The token.'),
  },
  problems: [...CHANGE_PROBLEMS, ...JSON_PROBLEMS, 'token_exists', 'too_many_tokens'],
  example: { headers: JSON_TYPE, body: `{"name":"web",${RULES}}` },
} as const satisfies RouteSpec;

const CHANGE_TOKEN = {
  ...change,
  id: 'changeToken',
  headers: CONDITION_HEADERS,
  summary: 'Change what a token may do',
  description:
    'What is left out stays. Applies immediately, even to open watches and to writes that ' +
    'are under way.',
  query: GRANT_PARAMETERS,
  pathParameter: TOKEN_IN_PATH,
  body: { type: 'json', schema: changeTokenSchema, limit: 'jsonBytes' },
  responses: {
    200: jsonResponse(changedTokenSchema, 'The token was changed.'),
  },
  problems: [...CHANGE_PROBLEMS, ...JSON_PROBLEMS, 'condition_failed', 'token_not_found'],
  example: { rest: 'ci', headers: JSON_TYPE, body: `{${RULES}}` },
} as const satisfies RouteSpec;

const RENEW_TOKEN = {
  ...change,
  id: 'renewToken',
  headers: CONDITION_HEADERS,
  summary: "Rotate a token's secret",
  description:
    'The old secret stops working at once, or after `overlap`. The new one is returned only in ' +
    'this response. An expired token can be renewed too.',
  query: { ...RENEWAL_PARAMETERS, ...WRITE_PARAMETERS },
  pathParameter: TOKEN_IN_PATH,
  responses: {
    200: jsonResponse(issuedTokenSchema, 'The token with its new secret.'),
  },
  problems: [...CHANGE_PROBLEMS, ...NO_BODY_PROBLEMS, 'condition_failed', 'token_not_found'],
  example: { rest: 'ci' },
} as const satisfies RouteSpec;

const DELETE_TOKEN = {
  ...change,
  id: 'deleteToken',
  headers: CONDITION_HEADERS,
  summary: 'Revoke a token',
  description:
    'Ends its open watches and streams too. A write that is under way has no effect any more.',
  pathParameter: TOKEN_IN_PATH,
  responses: {
    200: jsonResponse(deletedTokenSchema, 'The token is revoked.'),
  },
  problems: [...CHANGE_PROBLEMS, ...NO_BODY_PROBLEMS, 'condition_failed', 'token_not_found'],
  example: { rest: 'ci' },
} as const satisfies RouteSpec;

const USERS = {
  id: 'listUsers',
  tag: 'Access',
  summary: "List etcd's users and their rates",
  description: 'Users and their roles are managed on the etcd port.',
  access: 'readAccess',
  query: READ_PARAMETERS,
  headers: READ_HEADERS,
  responses: {
    200: {
      ...ACCESS.responses[200],
      description: 'All users.',
      content: { 'application/json': { type: 'json', schema: usersSchema } },
    },
  },
  problems: READ_PROBLEMS,
  example: {},
} as const satisfies RouteSpec;

const USER_RATES = {
  ...change,
  id: 'setUserRates',
  headers: CONDITION_HEADERS,
  summary: 'Change the rates of an etcd user',
  description: 'They apply on both ports, like those of a token.',
  query: GRANT_PARAMETERS,
  pathParameter: { name: 'name', description: 'The name of a user.', schema: { type: 'string' } },
  body: { type: 'json', schema: setUserRatesSchema, limit: 'jsonBytes' },
  responses: {
    200: jsonResponse(changedUserSchema, 'The rates apply.'),
  },
  problems: [...CHANGE_PROBLEMS, ...JSON_PROBLEMS, 'condition_failed', 'user_not_found'],
  example: { rest: 'ann', headers: JSON_TYPE, body: '{"ratePerSecond":50,"bytesPerSecond":65536}' },
} as const satisfies RouteSpec;

function serveAccess(exchange: HttpExchange): void {
  const { context } = exchange;
  const query = parseQuery(exchange, ACCESS.query);
  const options = parseReadOptions(exchange, query, undefined, 'linearizable');
  const { clusterId } = context.replica.status();
  const digest = digestOf([clusterId, 'access']);
  const cursor = parseCursor(query.text('cursor'), digest, clusterId);
  expectNoBody(exchange);
  if (redirectsToLeader(exchange)) return;
  const room = { bytes: context.limits.listBytes, deadlineMs: options.deadlineMs };
  whenRoom(exchange, room, () =>
    readWith(exchange, options, (grant) => {
      const { revision } = grant;
      const { isOn, tokens } = context.replica.access();
      const left = [...tokens.values()].filter(({ name }) => name >= (cursor?.next ?? ''));
      const page = jsonTokens(context.replica, left, room.bytes, (next) =>
        formatCursor({ revision, next }, digest),
      );
      respondInPieces(
        exchange,
        revision,
        [`{"enabled":${isOn},`, page, '}'],
        consistencyHeaders(grant),
      );
    }),
  );
}

/** Yields the JSON field `tokens`, and the `next` cursor if they do not all fit on the page. */
function* jsonTokens(
  replica: ReplicaApi,
  tokens: readonly IssuedToken[],
  maxBytes: number,
  cursorAt: (name: string) => string,
): Iterable<string> {
  let bytes = 0;
  yield '"tokens":[';
  for (const token of tokens.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    if (bytes >= maxBytes) return yield `],"next":"${cursorAt(token.name)}"`;
    const declared = token.isDeclared ? ',"declared":true' : '';
    const json = `{"name":"${token.name}",${jsonGrant(token)}${declared},"createdRevision":${token.createdRevision}${jsonExpiry(replica, token)},"etag":"${tagOfToken(token)}"}`;
    yield bytes === 0 ? json : `,${json}`;
    bytes += json.length;
  }
  return yield ']';
}

/** Reports the caller's rules. With access control off, every caller has the admin's rules. */
function serveSelf(exchange: HttpExchange): void {
  const { caller, context } = exchange;
  expectNoInput(exchange);
  caller.catchUp(() => {
    if (caller.isStranger) return exchange.refuse(lacksRight(caller, anyRules));
    const { name = null, ...grant } = caller.currentToken ?? { rules: ADMIN_RULES };
    const remaining = jsonRemaining(context.replica, caller.currentToken?.expiry);
    const subject = caller.currentToken?.subject;
    const signedIn = subject === undefined ? '' : `"subject":${JSON.stringify(subject)},`;
    const json = `{"enabled":${caller.token !== undefined},"name":${name === null ? null : jsonOfUtf8(name)},${signedIn}${jsonGrant(grant)}${remaining}}`;
    exchange.respondJson(200, context.replica.revision, json);
  });
}

function serveSwitch(exchange: HttpExchange): void {
  const options = parseChange(exchange);
  if (redirectsToLeader(exchange)) return;
  readJson(exchange, SWITCH.body.schema, ({ enabled }) => {
    const { whyNotOff } = exchange.context.access;
    if (!enabled && whyNotOff !== undefined)
      return exchange.refuse(problemOf('access_refused', whyNotOff));
    write(exchange, { type: 'accessSwitch', isOn: enabled }, options, ({ revision }) => {
      exchange.respondJson(200, revision, `{"enabled":${enabled},"revision":${revision}}`);
    });
  });
}

function serveCreateToken(exchange: HttpExchange): void {
  const options = parseChange(exchange);
  if (redirectsToLeader(exchange)) return;
  readJson(exchange, CREATE_TOKEN.body.schema, (body) => {
    const { declaredSecret, name, rules: given, ttl, ...rates } = body;
    const rules = rulesOf(given);
    const text = declaredSecret ?? drawTokenText(name);
    if (!isTokenText(name, text))
      throw invalidJson(
        `\`declaredSecret\` must be synod_${name}_ and 32 random bytes in base64url, without padding`,
      );
    const operation = {
      type: 'tokenCreate',
      name,
      rules,
      ...rates,
      hash: hashOfToken(text),
      ttlMs: ttl,
      ...(declaredSecret !== undefined && { isDeclared: true as const }),
    } as const;
    write(exchange, operation, options, ({ revision }) => {
      exchange.respondJson(201, revision, jsonIssued(name, text, revision));
    });
  });
}

function serveChangeToken(exchange: HttpExchange): void {
  const name = parseTokenName(exchange);
  const options = parseChange(exchange, parseQuery(exchange, CHANGE_TOKEN.query));
  if (redirectsToLeader(exchange)) return;
  const { replica } = exchange.context;
  readJson(exchange, CHANGE_TOKEN.body.schema, ({ rules, ...rates }) =>
    changeGrant(exchange, options, {
      fields: GRANT_FIELDS,
      named: { rules: rules && rulesOf(rules), ...rates },
      operationOf: (grant) => ({ type: 'tokenChange', name, ...grant }),
      find: () => [...replica.access().tokens.values()].find((token) => token.name === name),
      notFound: () => new Problem(...TOKEN_NOT_FOUND),
      jsonOf: (grant) => `"name":"${name}",${jsonGrant(grant)}`,
    }),
  );
}

function serveRenewToken(exchange: HttpExchange): void {
  const name = parseTokenName(exchange);
  const query = parseQuery(exchange, RENEW_TOKEN.query);
  const options = parseChange(exchange, query);
  const times = parseRenewal(query);
  if (redirectsToLeader(exchange)) return;
  expectNoBody(exchange);
  const text = drawTokenText(name);
  const hash = hashOfToken(text);
  writeIfMatching(
    exchange,
    { type: 'tokenRenew', name, hash, ...times },
    options,
    ({ revision }) => {
      exchange.respondJson(200, revision, jsonIssued(name, text, revision));
    },
  );
}

function serveDeleteToken(exchange: HttpExchange): void {
  const name = parseTokenName(exchange);
  const options = parseChange(exchange);
  if (redirectsToLeader(exchange)) return;
  expectNoBody(exchange);
  writeIfMatching(exchange, { type: 'tokenDelete', name }, options, ({ revision }) => {
    exchange.respondJson(200, revision, `{"name":"${name}","revision":${revision}}`);
  });
}

function serveUsers(exchange: HttpExchange): void {
  const { limits, replica } = exchange.context;
  const query = parseQuery(exchange, USERS.query);
  const options = parseReadOptions(exchange, query, undefined, 'linearizable');
  expectNoBody(exchange);
  if (redirectsToLeader(exchange)) return;
  whenRoom(exchange, { bytes: limits.listBytes, deadlineMs: options.deadlineMs }, () =>
    readWith(exchange, options, (grant) => {
      const users = withCommas(
        [...replica.access().users].toSorted(([a], [b]) => compareKeys(a, b)),
        ([name, user]) =>
          `{"name":${jsonOfUtf8(name)}${jsonRates(user)},"etag":"${tagOfUser(user)}"}`,
      );
      respondInPieces(
        exchange,
        grant.revision,
        ['{"users":[', users, ']}'],
        consistencyHeaders(grant),
      );
    }),
  );
}

function serveUserRates(exchange: HttpExchange): void {
  const user = bytesIn(exchange.target) ?? '';
  if (user === '' || user.length > MAX_USER_NAME_BYTES) {
    const detail = `the name of a user has 1 to ${MAX_USER_NAME_BYTES} bytes, and is percent-encoded`;
    throw new Problem('invalid_parameter', detail, { extra: { parameter: 'name' } });
  }
  const options = parseChange(exchange, parseQuery(exchange, USER_RATES.query));
  if (redirectsToLeader(exchange)) return;
  readJson(exchange, USER_RATES.body.schema, (named) =>
    changeGrant(exchange, options, {
      fields: ['ratePerSecond', 'bytesPerSecond'],
      named,
      operationOf: ({ bytesPerSecond, keeps, ratePerSecond }) => ({
        type: 'usersChange',
        change: { type: 'userRates', user, ratePerSecond, bytesPerSecond, ...(keeps && { keeps }) },
      }),
      find: () => {
        const found = exchange.context.replica.access().users.get(user);
        return found && { ...found, rules: [] };
      },
      notFound: () => new Problem(...USER_NOT_FOUND),
      jsonOf: (rates) => `"name":${jsonOfUtf8(user)}${jsonRates(rates)}`,
    }),
  );
}

/**
 * Parses the options of an access change. These requests need a token even while access control is
 * off, because their effects still apply once it is turned on.
 */
function parseChange(
  exchange: HttpExchange,
  query: Query<keyof typeof change.query> = parseQuery(exchange, change.query),
): WriteOptions {
  const { caller, context } = exchange;
  const options = parseWriteOptions(query);
  const { access } = context;
  if (access.isOn) return options;
  const token = caller.sentToken;
  if (token !== undefined && mayWriteAccess(token.rules)) return options;
  if (access.hasAdmin) throw lacksRight(caller, mayWriteAccess);
  throw problemOf('access_refused', notice('admin_token_missing'));
}

function parseTokenName(exchange: HttpExchange): string {
  const { rest } = exchange.target;
  if (isTokenName(rest)) return rest;
  const detail =
    'the name of a token has 1 to 64 lower-case letters, digits and hyphens, and is not "admin", ' +
    `unlike ${quoteBytes(rest)}`;
  throw new Problem('invalid_parameter', detail, { extra: { parameter: 'name' } });
}

function rulesOf(given: readonly RuleJson[]): Rules {
  return given.map((json, at) => {
    const rule = ruleOf(json);
    if (rule === undefined) throw invalidJson(`\`rules[${at}]\` has a prefix that no key can have`);
    return rule;
  });
}

function ruleOf(json: RuleJson): Rule | undefined {
  const { allow } = json;
  if (json.leases === true) return { allow, leases: true };
  if (json.ownLeases === true) return { allow, ownLeases: true };
  if (json.cluster === true) return { allow, cluster: true };
  if (json.access === true) return { allow, access: true };
  const keys = prefixOf(json.keys, json.keys64);
  if (keys !== undefined) return { allow, keys };
  const locks = prefixOf(json.locks, json.locks64);
  return locks === undefined ? undefined : { allow, locks };
}

function prefixOf(text: string | undefined, coded: string | undefined): Key | undefined {
  const prefix = text === undefined ? decoded(coded) : keyFromText(text);
  return prefix !== undefined && isPrefix(prefix) ? prefix : undefined;
}

function decoded(coded: string | undefined): Key | undefined {
  return coded === undefined || coded === '' ? coded : parseKey64(coded);
}

function jsonIssued(name: string, text: string, revision: number): string {
  return `{"name":"${name}","token":"${text}","revision":${revision}}`;
}

function jsonGrant(grant: Omit<Token, 'hash' | 'name'>): string {
  return `"rules":[${grant.rules.map(jsonRule).join(',')}]${jsonRates(grant)}`;
}

function jsonRates({ bytesPerSecond, ratePerSecond }: Rates): string {
  const rate = ratePerSecond === undefined ? '' : `,"ratePerSecond":${ratePerSecond}`;
  return bytesPerSecond === undefined ? rate : `${rate},"bytesPerSecond":${bytesPerSecond}`;
}

function jsonRule(rule: Rule): string {
  const allow = `"allow":"${rule.allow}"`;
  if ('keys' in rule) return `{${allow},${jsonBytesField('keys', rule.keys)}}`;
  if ('locks' in rule) return `{${allow},${jsonBytesField('locks', rule.locks)}}`;
  if ('range' in rule) {
    const { end, start } = rule.range;
    const bounds =
      jsonBytesField('start', start) + (end === undefined ? '' : `,${jsonBytesField('end', end)}`);
    return `{${allow},"range":{${bounds}}${rule.withoutRead ? ',"withoutRead":true' : ''}}`;
  }
  return JSON.stringify(rule);
}
