/** Generates `/openapi.json` from the routes and from the schemas that check their requests. */
import type { Steps } from '../../api/admission/turns.ts';
import { unreachable } from '../../runtime/assert.ts';
import { isPublic } from '../access/route-rule.ts';
import {
  type Content,
  type Example,
  type Method,
  onlyReads,
  type Parameter,
  type RequestBody,
  type ResponseSpec,
  type Route,
  type RouteRule,
  type RouteSpec,
  type Tag,
} from '../route-spec.ts';
import type { HttpLimits } from '../limits.ts';
import { kindOf, PROBLEM_TYPE, type ProblemCode } from '../problem.ts';
import { DEFAULT_CONTENT_TYPE } from '../request/headers.ts';
import { DURATION_PATTERN } from '../request/numbers-and-durations.ts';
import { problemSchema } from './problem-schema.ts';
import { headerRef, makeComponents, refOf } from './components.ts';
import { type ResponseHeader, COMMON_HEADERS, LEADER_HEADER, PRIVATE_HEADERS } from './headers.ts';
import type {
  BodyJson,
  ContentJson,
  Json,
  MediaJson,
  OpenApiDocument,
  OperationJson,
  ParameterJson,
  RefJson,
  ResponseJson,
} from './openapi-types.ts';

/** The server in the curl examples: the first replica of a local cluster. */
export const EXAMPLE_SERVER = 'http://127.0.0.1:7600';

const TAGS: Readonly<Record<Tag, string>> = {
  Keys: 'One key: its value, its revisions and its history.',
  Lists: 'Many keys, sorted by their bytes.',
  Transactions: 'Several reads and writes at once, under conditions.',
  Watches: 'Changes of keys, as they happen.',
  Leases: 'A lease ends unless its client renews it, and the keys attached to it are deleted.',
  Locks: 'One client at a time holds a lock. Its fence number keeps earlier holders from writing.',
  Access: 'Tokens, and what each of them may do.',
  Quotas: 'Limits on the keys and bytes below a prefix.',
  Cluster: 'The leader, the members and the quorums.',
  Log: 'The commands that Paxos chose, slot by slot.',
  Server: 'The health, metrics and limits of one replica.',
};

const ABOUT = `A strongly consistent, replicated key-value server on Multi-Paxos.

You can send any request to any replica. Values are raw bytes, in and out. An error is
\`application/problem+json\` with a \`code\` and two fields that tell a program what to do: \`outcome\`
says whether the write was applied (\`not_applied\`, \`applied\` or \`unknown\`), and \`retryable\` whether
the same request may succeed if you send it again. After a 503, nothing was done. After a 504, the write
may have been applied, or may still be. An unknown path is a 404 (\`route_not_found\`), and a method that
the path does not support is a 405 with \`Allow\`. Input that is not valid HTTP/1.1 is refused with 400,
408 or 431, whatever its path.

If the cluster has access control, requests need a token, except those for the status and for this page:
\`Authorization: Bearer TOKEN\`. Each request below names the right that it needs.

Unknown or repeated query parameters are refused, and so are unknown or repeated fields of JSON.`;

export function* describeApiInSteps(
  routes: readonly Route[],
  limits: HttpLimits,
  version: string,
): Steps<OpenApiDocument> {
  const paths: Record<string, Record<string, OperationJson>> = {};
  for (const route of routes) {
    const path = (paths[route.path] ??= {});
    path[route.method.toLowerCase()] = operationOf(route, limits);
    yield;
  }
  const components = yield* makeComponents();
  return {
    openapi: '3.1.0',
    info: {
      title: 'Synod',
      version,
      description: ABOUT,
    },
    servers: [{ url: '/', description: 'The replica that served this document.' }],
    tags: Object.entries(TAGS)
      .filter(([name]) => routes.some(({ spec }) => spec.tag === name))
      .map(([name, description]) => ({ name, description })),
    paths,
    components: {
      ...components,
      responses: {
        RouteNotFound: problemResponse(404, ['route_not_found']),
        MethodNotAllowed: problemResponse(405, ['method_not_allowed']),
      },
      securitySchemes: { token: TOKEN_SCHEME },
    },
  };
}

const TOKEN_SCHEME = {
  type: 'http',
  scheme: 'bearer',
  description: 'A token; not needed while access control is off.',
};
/** OpenAPI security requirement. `{}` makes the token optional, since access control may be off. */
const TOKEN_NEEDED = [{ token: [] }, {}];

const RIGHTS: Readonly<Record<RouteRule, string>> = {
  anyone: 'Needs no token.',
  status: 'Needs no token, but with `verbose` the right to read the cluster.',
  anyToken: 'Needs a token, whatever its rules.',
  readKey: 'Needs the right to read the key.',
  writeKey: 'Needs the right to write the key.',
  readKeys: 'Shows only what the token may read.',
  writeKeys: 'Needs the right to write every key with this prefix.',
  transact: 'Needs the right to every key and range that it reads or writes.',
  readLock: 'Needs the right to read the lock.',
  useLock: 'Needs the right to write the lock.',
  readLocks: 'Needs the right to read a lock, and shows only those that the token may read.',
  readLeases:
    'Needs the right to read leases, and shows only the leases and keys that the token may read.',
  useLeases:
    'Needs the right to write all leases, or `ownLeases` for those that the token creates.',
  readCluster: 'Needs the right to read the cluster.',
  writeCluster: 'Needs the right to write the cluster.',
  readAccess: 'Needs the right to read the tokens.',
  writeAccess: 'Needs the right to write the tokens.',
};

/** The error codes that token authentication, authorization and rate limits add to a route. */
function accessProblems({ spec: { access, query } }: Route): readonly ProblemCode[] {
  if (access === 'anyone') return [];
  if (access === 'status') {
    return 'verbose' in query ? ['unauthorized', 'forbidden'] : [];
  }
  if (access === 'anyToken') return ['unauthorized', 'too_many_requests'];
  return ['unauthorized', 'forbidden', 'too_many_requests'];
}

/** Suffixes that derive the HEAD and OPTIONS operation ids and summaries from those of GET. */
const VARIANTS: Readonly<Partial<Record<Method, readonly [id: string, summary: string]>>> = {
  HEAD: ['Head', ' (headers only)'],
  OPTIONS: ['Options', ' (status only)'],
};

function operationOf(route: Route, limits: HttpLimits): OperationJson {
  const { method, spec, path } = route;
  // `OPTIONS /` is a separate operation rather than a variant of GET, so it gets no suffix.
  const [suffix = '', variant = ''] =
    path === '/' && method === 'OPTIONS' ? [] : (VARIANTS[method] ?? []);
  return {
    operationId: `${spec.id}${suffix}`,
    tags: [spec.tag],
    summary: `${spec.summary}${variant}`,
    description: `${spec.description}\n\n${RIGHTS[spec.access]}`,
    security: isPublic(spec.access) ? [] : TOKEN_NEEDED,
    parameters: parametersOf(route, limits),
    ...(spec.body === undefined ? {} : { requestBody: bodyOf(spec.body, limits) }),
    responses: responsesOf(route),
    'x-codeSamples': [{ lang: 'Shell', label: 'curl', source: curlOf(method, path, spec) }],
  };
}

export function parametersOf(
  { spec }: Route,
  limits: HttpLimits,
): readonly (ParameterJson | RefJson)[] {
  const inPath = (spec.pathParameter === undefined ? [] : [spec.pathParameter]).map(
    ({ description, name, schema }) =>
      ({ name, in: 'path', required: true, description, schema }) as const,
  );
  const inQuery = Object.entries(spec.query).map(([name, parameter]) => ({
    name,
    in: 'query' as const,
    required: parameter.required === true,
    description: parameter.description,
    ...(parameter.type === 'flag' && !parameter.confirms ? { allowEmptyValue: true } : {}),
    ...(parameter.type === 'choices' ? { explode: false } : {}),
    schema: schemaOf(parameter, limits),
  }));
  // OpenAPI does not allow Accept and Content-Type as parameters.
  const inHeader = spec.headers
    .filter((name) => name !== 'Accept' && name !== 'Content-Type')
    .map((name) => ({ $ref: `#/components/parameters/${name}` }));
  return [...inPath, ...inQuery, ...inHeader];
}

function schemaOf(parameter: Parameter, limits: HttpLimits): Json {
  switch (parameter.type) {
    case 'flag':
      return { type: 'boolean' };
    case 'whole': {
      const { max, min } = parameter;
      return {
        type: 'integer',
        format: 'int64',
        minimum: min,
        maximum: typeof max === 'number' ? max : limits[max],
      };
    }
    case 'duration':
      return { type: 'string', pattern: DURATION_PATTERN };
    case 'choice':
      return { type: 'string', enum: parameter.values };
    case 'choices':
      return { type: 'array', items: { type: 'string', enum: parameter.values }, minItems: 1 };
    case 'bytes':
    case 'text':
      return { type: 'string' };
    default:
      return unreachable(parameter);
  }
}

const BINARY = { type: 'string', format: 'binary' };
/** A generated client takes or returns a value as text or as bytes. */
const VALUE_FORMS = [{ type: 'string' }, BINARY];

export function bodyOf(body: RequestBody, limits: HttpLimits): BodyJson {
  const most = `At most \`${body.limit}\` (${limits[body.limit]}).`;
  if (body.type === 'bytes') {
    const description = `${body.description} ${most} Do not let your client encode it as JSON.`;
    // Generators take the first type, and would encode a body of any type as JSON.
    const content = { [DEFAULT_CONTENT_TYPE]: { schema: { anyOf: VALUE_FORMS } }, '*/*': {} };
    return { required: false, description, content };
  }
  const content = { 'application/json': { schema: refOf(body.schema) } };
  return { required: true, description: most, content };
}

/** Formats a route's example as a curl command. */
function curlOf(method: Method, path: string, { example }: RouteSpec): string {
  const parts = ['curl --fail', ...verbOf(method, example)];
  for (const [name, value] of Object.entries(example.headers ?? {})) {
    parts.push(`-H '${name}: ${value}'`);
  }
  if (example.body !== undefined) parts.push(`-d '${example.body}'`);
  return [...parts, `'${EXAMPLE_SERVER}${exampleTarget(path, example)}'`].join(' ');
}

function verbOf(method: Method, { body, endless }: Example): readonly string[] {
  if (method === 'GET') return endless === true ? ['--no-buffer'] : [];
  if (method === 'HEAD') return ['-I'];
  return method === 'POST' && body !== undefined ? [] : [`-X ${method}`];
}

/** Builds the URL path and query string of a route's example request. */
export function exampleTarget(path: string, { query = '', rest = '' }: Example): string {
  return path.replace(/\{\w+\}/, rest) + query;
}

const REDIRECT: ResponseSpec = {
  description: 'With `Prefer: redirect`, a follower redirects to the leader.',
  headers: ['Location', 'Preference-Applied', 'Vary'],
};

/** The description and the required response headers of each HTTP error status. */
const STATUSES: Readonly<
  Record<number, readonly [description: string, ...headers: ResponseHeader[]]>
> = {
  400: ['The request is invalid'],
  401: ['The request needs a valid token', 'WWW-Authenticate'],
  403: ['The token does not allow the request'],
  404: ['Not found'],
  405: ['The path does not support the method', 'Allow'],
  408: ['The request did not arrive in time'],
  409: ['The request conflicts with the current state'],
  410: ['The history that this needs is no longer kept'],
  412: ['A condition does not hold'],
  413: ['The request or its result is too large'],
  415: ['The content type is not supported'],
  417: ['The expectation is not supported'],
  421: ['A browser used a host name that is not in `allowedHosts`'],
  422: ['The `Idempotency-Key` was used for a different request, or a quota would be exceeded'],
  429: ['The token has sent too many requests', 'Retry-After'],
  431: ['The headers are too large'],
  500: ['The replica failed'],
  503: ['Nothing was done; try again', 'Retry-After'],
  504: ['The write may have been applied, or may still be'],
  507: ['Nothing was done: the disks or the memory are nearly full'],
};

/** The headers that responses of all routes have. */
interface SharedHeaders {
  readonly always: readonly ResponseHeader[];
  readonly sometimes: readonly ResponseHeader[];
}

const DEFAULT_HEADERS: SharedHeaders = { always: COMMON_HEADERS, sometimes: [LEADER_HEADER] };
/** Headers of public routes. Revision and leader are optional: seeing them may need a token. */
const PUBLIC_HEADERS: SharedHeaders = {
  always: PRIVATE_HEADERS,
  sometimes: ['Synod-Revision', LEADER_HEADER],
};
const REFUSAL_HEADERS: SharedHeaders = { always: PRIVATE_HEADERS, sometimes: [] };

/** Status codes of requests that are refused because of their token or host. */
const ACCESS_STATUSES: ReadonlySet<number> = new Set([401, 403, 421, 429]);

type Responses = Readonly<Record<string, ResponseJson>>;

function responsesOf(route: Route): Responses {
  const { method, spec } = route;
  const isRedirected = spec.headers.includes('Prefer');
  const isWrite = spec.headers.includes('Idempotency-Key');
  const more: readonly ResponseHeader[] = isWrite ? ['Idempotency-Replayed', 'Server-Timing'] : [];
  const specs: Readonly<Record<number, ResponseSpec>> = {
    ...spec.responses,
    ...(isRedirected ? { 307: REDIRECT } : {}),
  };
  const shared = isPublic(spec.access) ? PUBLIC_HEADERS : DEFAULT_HEADERS;
  const hasKeys = Object.values(spec.query).some(({ type }) => type === 'bytes');
  const hint: readonly ResponseHeader[] = hasKeys && onlyReads(route) ? ['Synod-Hint'] : [];
  const responses: Record<string, ResponseJson> = {};
  for (const [status, response] of Object.entries(specs)) {
    const optional = [...more, ...hint, ...(response.optionalHeaders ?? [])];
    const { headers = [] } = response;
    const named = method === 'OPTIONS' ? ([...headers, 'Allow'] as const) : headers;
    const hasBody = method !== 'HEAD' && method !== 'OPTIONS';
    responses[status] = {
      description: response.description,
      headers: headersOf(named, optional, shared),
      ...(hasBody ? contentOf(response.content) : {}),
    };
  }
  const problems = [...spec.problems, ...accessProblems(route)];
  for (const [status, codes] of byStatus(problems)) {
    const isPrivate = ACCESS_STATUSES.has(status);
    const optional = isPrivate ? [] : [...more, ...(spec.problemHeaders?.[status] ?? [])];
    const kind = { method, optional, shared: isPrivate ? REFUSAL_HEADERS : shared };
    responses[status] = problemResponse(status, codes, kind);
  }
  return responses;
}

function byStatus(codes: readonly ProblemCode[]): ReadonlyMap<number, readonly ProblemCode[]> {
  const found = new Map<number, ProblemCode[]>();
  for (const code of new Set(codes)) {
    const [status] = kindOf(code);
    found.set(status, [...(found.get(status) ?? []), code]);
  }
  return new Map([...found].toSorted(([a], [b]) => a - b));
}

interface ProblemKind {
  readonly method?: Method;
  readonly optional?: readonly ResponseHeader[];
  readonly shared?: SharedHeaders;
}

function problemResponse(
  status: number,
  codes: readonly ProblemCode[],
  { method, optional = [], shared }: ProblemKind = {},
): ResponseJson {
  const [description = '', ...headers] = STATUSES[status] ?? [];
  if (description === '') throw new Error(`status ${status} is not described`);
  const list = codes.map((code) => `- \`${code}\`: ${kindOf(code)[1]}.`).join('\n');
  const schema = { ...refOf(problemSchema), properties: { code: { enum: codes } } };
  const content = { [PROBLEM_TYPE]: { schema } };
  return {
    description: `${description}.\n\n${list}`,
    headers: headersOf(headers, optional, shared),
    ...(method === 'HEAD' ? {} : { content }),
  };
}

function headersOf(
  headers: readonly ResponseHeader[],
  optional: readonly ResponseHeader[],
  shared: SharedHeaders = DEFAULT_HEADERS,
): Readonly<Record<string, RefJson>> {
  const always = [...shared.always, ...headers];
  const names = [...always, ...shared.sometimes, ...optional];
  return Object.fromEntries(names.map((name) => [name, headerRef(name, always.includes(name))]));
}

function contentOf(content: ResponseSpec['content']): { content?: ContentJson } {
  if (content === undefined) return {};
  const types = Object.entries(content).map(([type, one]) => {
    const media = mediaOf(one);
    // Generators type a response by its JSON alone, though it may be a stored value.
    if (one.type === 'json' && '*/*' in content)
      return [type, { schema: { anyOf: [media.schema, ...VALUE_FORMS] } }];
    // They also parse the data of each server-sent event, and type it by `schema`.
    if (type === 'text/event-stream')
      return [type, { ...media, schema: { anyOf: [media.schema, media['x-lines']] } }];
    return [type, media];
  });
  return { content: Object.fromEntries(types) };
}

/**
 * OpenAPI 3.1 cannot describe a stream of JSON values, so `x-lines` has the schema of one value.
 */
function mediaOf(content: Content): MediaJson {
  switch (content.type) {
    case 'json':
      return { schema: refOf(content.schema) };
    case 'lines':
      return { schema: { type: 'string' }, 'x-lines': refOf(content.schema) };
    case 'text':
      return { schema: { type: 'string', description: content.description } };
    case 'bytes':
      return { schema: { ...BINARY, description: content.description } };
    default:
      return unreachable(content);
  }
}
