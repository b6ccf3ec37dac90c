/**
 * Corrects the requests that newcomers send by mistake, or out of habit from etcd and Consul.
 * Corrections see only the request and never the store, so they reveal nothing about its keys.
 */
import type { ProblemCode } from '../problem.ts';

/** A request that is being corrected. Its path and query are still percent-encoded. */
export interface Draft {
  method: string;
  path: string;
  readonly query: Map<string, string>;
  /** Keyed by lower-case name. */
  readonly headers: Map<string, string>;
  /** A placeholder, because a refused body is not read, and may be secret. */
  body: string | undefined;
}

/** Changes the draft and returns the reason, or returns `undefined` if it does not apply. */
type Correction = (draft: Draft, code: ProblemCode) => string | undefined;

const LIST = '/v1/kv';
const KEY = '/v1/kv/';
export const STARS = /(?:\*|%2A)+$/i;
export const NO_WILDCARDS = '`*` is not a wildcard';

const PATHS: readonly (readonly [RegExp, string])[] = [
  [/^\/{2,}(?=v1\/)/, '/'],
  [/^(?:\/api)?(?:\/v[12])?\/(?:kv|keys?)(?=\/|$)/, LIST],
  [/^(?:\/v1)?\/(?:healthz?|ready|ping)$/, '/readyz'],
  [/^(?:\/v[12])?\/(?:status(?:\/leader|\/peers)?|(?:agent\/)?members|version)$/, '/v1/cluster'],
  [/^\/v1\/(lock|lease)(?=\/|$)/, '/v1/$1s'],
  [/^(?:\/v1)?\/(cluster|txn|watch|leases|locks|limits)\/?$/, '/v1/$1'],
];

/** Other systems' parameters, and the ones that replace them; `undefined` if none is needed. */
const PARAMETERS: ReadonlyMap<string, string | undefined> = new Map([
  ['raw', undefined],
  ['pretty', undefined],
  ['stale', 'consistency=local'],
  ['consistent', 'consistency=linearizable'],
  ['separator', 'delimiter'],
  ['rev', 'revision'],
  ['keys_only', 'keys'],
  ['count_only', 'count'],
  ['prev_kv', 'prev'],
  ['ex', 'ttl'],
]);

function keyOf({ path }: Draft): string | undefined {
  return path.startsWith(KEY) ? path.slice(KEY.length) : undefined;
}

/** Moves a key from the path to the query, where `+` and `&` have a meaning. */
function moveToQuery(draft: Draft, path: string, name: string, key: string): void {
  draft.path = path;
  draft.query.set(name, key.replaceAll(/[+&]/g, encodeURIComponent));
}

const otherPath: Correction = (draft, code) => {
  if (code !== 'route_not_found') return undefined;
  const { path } = draft;
  for (const [wrong, right] of PATHS) draft.path = draft.path.replace(wrong, right);
  return draft.path === path ? undefined : 'Synod has another path for this';
};

const etcdGateway: Correction = (draft) => {
  const call = /^\/v3(?:alpha|beta)?\/kv\/(range|put|deleterange)$/.exec(draft.path)?.[1];
  if (call === undefined) return undefined;
  draft.method = { put: 'PUT', deleterange: 'DELETE' }[call] ?? 'GET';
  draft.path = `${KEY}KEY`;
  draft.body = call === 'put' ? 'VALUE' : undefined;
  draft.headers.delete('content-type');
  return 'this is not the etcd port, and keys and values need no base64 here';
};

const watchInPath: Correction = (draft) => {
  const isFlag = keyOf(draft) !== undefined && draft.query.delete('watch');
  const key = isFlag ? keyOf(draft) : /^\/v1\/watch\/(.+)/.exec(draft.path)?.[1];
  if (key === undefined) return undefined;
  const isPrefix = key.endsWith('/') || STARS.test(key);
  moveToQuery(draft, '/v1/watch', isPrefix ? 'prefix' : 'key', key.replace(STARS, ''));
  return 'a watch takes `key` or `prefix` in the query';
};

const keyInQuery: Correction = (draft) => {
  const key = draft.query.get('key');
  if (draft.path !== LIST || !key) return undefined;
  draft.query.delete('key');
  draft.path = KEY + key.replaceAll('?', '%3F');
  return 'the key goes in the path';
};

const valueWithoutPut: Correction = (draft) => {
  if (!keyOf(draft) || draft.query.has('incr') || draft.method === 'DELETE') return undefined;
  const isInQuery = draft.query.delete('value');
  if (!isInQuery && (draft.body === undefined || draft.method === 'PUT')) return undefined;
  draft.method = 'PUT';
  draft.body = 'VALUE';
  return 'a value is written with PUT, and goes in the body';
};

const increment: Correction = (draft) => {
  const { body, method, query } = draft;
  if (!keyOf(draft) || body !== undefined) return undefined;
  if (method === 'POST' ? query.get('incr') : !query.has('incr')) return undefined;
  draft.method = 'POST';
  query.set('incr', query.get('incr') || '1');
  return 'a number is added with POST and `incr`';
};

const folder: Correction = (draft, code) => {
  const { method, query } = draft;
  const key = draft.path === LIST ? '' : keyOf(draft);
  if (key === undefined || (method !== 'GET' && method !== 'DELETE')) return undefined;
  const flags = ['recurse', 'recursive', ...(key === '' ? [] : ['prefix'])];
  const flag = flags.find((name) => ['', 'true', '1'].includes(query.get(name) ?? 'false'));
  const isFolder = draft.path === KEY || code === 'key_not_found';
  if (flag === undefined && !isFolder && !(key !== '' && query.has('keys'))) return undefined;
  if (flag !== undefined) query.delete(flag);
  const prefix = key.replace(STARS, '');
  // Never propose to delete every key.
  if (method === 'DELETE' && prefix === '' && !query.get('prefix')) return undefined;
  query.delete('meta');
  if (prefix === '') draft.path = LIST;
  else moveToQuery(draft, LIST, 'prefix', prefix);
  const why = prefix === key ? 'a path names a single key' : NO_WILDCARDS;
  return `${why}, so use \`prefix\` to ${method === 'GET' ? 'list' : 'delete'} all keys that begin with that text`;
};

const otherParameters: Correction = ({ path, query }) => {
  const found = [...PARAMETERS].filter(([name]) => query.has(name));
  if (!path.startsWith(LIST) || found.length === 0) return undefined;
  for (const [name, ours] of found) {
    const [to, value = query.get(name) ?? ''] = ours?.split('=') ?? [];
    query.delete(name);
    if (to !== undefined) query.set(to, value);
  }
  return found
    .map(([name, to]) => `\`${name}\` is ${to ? `\`${to}\`` : 'not needed'} here`)
    .join(', ');
};

const compareAndSet: Correction = ({ headers, query }) => {
  const isNew = query.get('prevExist') === 'false' && query.delete('prevExist');
  const revision = isNew ? '0' : (query.get('cas') ?? '');
  if (!/^\d+$/.test(revision)) return undefined;
  query.delete('cas');
  if (revision === '0') headers.set('if-none-match', '*');
  else headers.set('if-match', `"${revision}"`);
  return 'a condition goes in a header';
};

const blockingQuery: Correction = (draft) => {
  const { headers, method, query } = draft;
  const revision = query.get('index') ?? '';
  if (method !== 'GET' || !keyOf(draft) || !/^\d+$/.test(revision)) return undefined;
  query.delete('index');
  query.delete('wait');
  headers.set('if-none-match', `"${revision}"`).set('prefer', 'wait=60');
  return 'a read waits for a change with `If-None-Match` and `Prefer`';
};

const bareEntityTag: Correction = ({ headers }) => {
  const names = ['if-match', 'if-none-match'].filter((one) => /^\d+$/.test(headers.get(one) ?? ''));
  for (const name of names) headers.set(name, `"${headers.get(name)}"`);
  return names.length === 0 ? undefined : 'the double quotes are part of an ETag';
};

const bareSeconds: Correction = ({ query }) => {
  const names = ['ttl', 'timeout'].filter((name) => /^[1-9]\d*$/.test(query.get(name) ?? ''));
  for (const name of names) query.set(name, `${query.get(name)}s`);
  return names.length === 0 ? undefined : 'a duration needs a unit';
};

const jsonBody: Correction = (draft, code) => {
  const needsTtl = /^\/v1\/(?:leases$|locks\/(?!.*\/keepalive$).)/.test(draft.path);
  const isPut = draft.method === 'PUT' && (needsTtl || draft.path === '/v1/txn');
  if (code !== 'unsupported_media_type' && !isPut) return undefined;
  if (isPut) draft.method = 'POST';
  draft.headers.set('content-type', 'application/json');
  draft.body = needsTtl && draft.body === undefined ? '{"ttl":"30s"}' : 'JSON';
  return `this is a ${draft.method} with a JSON body`;
};

/** In the order in which they apply: one request can have several mistakes. */
export const CORRECTIONS: readonly Correction[] = [
  otherPath,
  etcdGateway,
  watchInPath,
  keyInQuery,
  otherParameters,
  valueWithoutPut,
  increment,
  folder,
  compareAndSet,
  blockingQuery,
  bareEntityTag,
  bareSeconds,
  jsonBody,
];
