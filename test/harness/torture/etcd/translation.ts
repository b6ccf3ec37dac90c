/**
 * Executes a workload's request of `/v1` with calls of etcd's API, and words the response as `/v1`
 * would. So the same code records the calls of both ports. A request that etcd's API cannot express
 * throws: it never goes to `/v1` instead.
 */
import { z } from 'zod';
import { endOfPrefix, toBytes } from '../../etcd-wire/wire.ts';
import { type Outcome, type Request, WrongResponse } from '../client.ts';
import { refusal, type Failure } from './failures.ts';
import { isChangedAt, isCreatedAt, leaseSeconds, putOp } from './requests.ts';
import { translateTxn } from './txn-translation.ts';
import type { Responses } from './responses.ts';

export type Reply<Message> = { readonly type: 'ok'; readonly message: Message } | Failure;

/** What a translation needs of `PortClient`. */
interface EtcdCalls {
  call<Name extends keyof Responses>(rpc: Name, message: object): Promise<Reply<Responses[Name]>>;
}

interface Asked {
  /** The key or the lease in the path. */
  readonly name: string;
  readonly query: URLSearchParams;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

interface Route {
  readonly pattern: RegExp;
  /** The parameters and headers that it can express. */
  readonly takes?: readonly string[];
  ask(port: EtcdCalls, asked: Asked): Promise<Outcome>;
}

const ROUTES: readonly Route[] = [
  { pattern: /^GET \/v1\/kv\/(.+)$/, takes: ['consistency'], ask: get },
  {
    pattern: /^PUT \/v1\/kv\/(.+)$/,
    takes: ['lease', 'ttl', 'if-match', 'if-none-match'],
    ask: put,
  },
  { pattern: /^DELETE \/v1\/kv\/(.+)$/, ask: remove },
  { pattern: /^GET \/v1\/kv$/, takes: ['prefix', 'limit', 'cursor'], ask: list },
  { pattern: /^POST \/v1\/txn$/, ask: transact },
  { pattern: /^POST \/v1\/leases$/, ask: grant },
  { pattern: /^POST \/v1\/leases\/(.+)\/keepalive$/, ask: keepAlive },
  { pattern: /^DELETE \/v1\/leases\/(.+)$/, ask: revoke },
];

const grantSchema = z.strictObject({ ttl: z.string() });

export function askInEtcdTerms(port: EtcdCalls, request: Request): Promise<Outcome> {
  const { body = '', headers = {}, method } = request;
  const [path, search] = request.path.split('?');
  const query = new URLSearchParams(search);
  const given = [...query.keys(), ...Object.keys(headers)].filter((one) => one !== 'content-type');
  for (const route of ROUTES) {
    const match = route.pattern.exec(`${method} ${path}`);
    if (match === null || !given.every((one) => route.takes?.includes(one))) continue;
    return route.ask(port, { name: decodeURIComponent(match[1] ?? ''), query, headers, body });
  }
  throw new Error(`etcd's API cannot express ${JSON.stringify(request)}`);
}

async function get(port: EtcdCalls, { name, query }: Asked): Promise<Outcome> {
  const serializable = query.get('consistency') === 'local';
  const reply = await port.call('range', { key: toBytes(name), serializable });
  if (reply.type !== 'ok') return reply;
  const [found] = reply.message.kvs;
  return found === undefined ? refusal('key_not_found') : respond(found.value, found.mod_revision);
}

function put(port: EtcdCalls, asked: Asked): Promise<Outcome> {
  const { headers, name, query } = asked;
  const revision = headers['if-match']?.slice(1, -1);
  if (revision !== undefined) return putIf(port, asked, isChangedAt(name, Number(revision)));
  if ('if-none-match' in headers) return putIf(port, asked, isCreatedAt(name, 0));
  const ttl = query.get('ttl');
  if (ttl !== null) return putExpiring(port, asked, ttl);
  return putOn(port, asked, query.get('lease') ?? '0');
}

async function putIf(port: EtcdCalls, { body, name }: Asked, compare: object): Promise<Outcome> {
  const reply = await port.call('txn', { compare: [compare], success: [putOp(name, body)] });
  if (reply.type !== 'ok') return reply;
  const { header, succeeded } = reply.message;
  return succeeded ? respond('', header.revision) : refusal('condition_failed');
}

/** The key gets a lease of its own. */
async function putExpiring(port: EtcdCalls, asked: Asked, ttl: string): Promise<Outcome> {
  const lease = await port.call('grant', { TTL: secondsOf(ttl) });
  if (lease.type !== 'ok') return { type: 'fail', why: 'not written, because it got no lease' };
  return putOn(port, asked, lease.message.ID);
}

async function putOn(port: EtcdCalls, { body, name }: Asked, lease: string): Promise<Outcome> {
  const request = { key: toBytes(name), value: toBytes(body), lease, prev_kv: true };
  const reply = await port.call('put', request);
  if (reply.type !== 'ok') return reply;
  const { revision } = reply.message.header;
  const version = (reply.message.prev_kv?.version ?? 0) + 1;
  return respond(JSON.stringify({ revision, version }), revision);
}

async function remove(port: EtcdCalls, { name }: Asked): Promise<Outcome> {
  const reply = await port.call('deleteRange', { key: toBytes(name) });
  if (reply.type !== 'ok') return reply;
  const { deleted, header } = reply.message;
  return deleted === 0 ? refusal('key_not_found') : respond(JSON.stringify(header));
}

/** Pages as Kubernetes does: from after the last key, at the revision of the first page. */
async function list(port: EtcdCalls, { query }: Asked): Promise<Outcome> {
  const prefix = query.get('prefix') ?? '';
  const [revision = '0', key = toBytes(prefix)] = query.get('cursor')?.split(' ') ?? [];
  const request = { key, range_end: endOfPrefix(prefix), limit: query.get('limit'), revision };
  const reply = await port.call('range', request);
  if (reply.type !== 'ok') return reply;
  const { count, header, kvs, more } = reply.message;
  if (count < kvs.length || more !== count > kvs.length) {
    throw new WrongResponse(`a page of ${kvs.length} keys says count ${count} and more ${more}`);
  }
  const at = revision === '0' ? header.revision : revision;
  const next = more ? `${at} ${toBytes(`${kvs.at(-1)?.key}\0`)}` : null;
  return respond(JSON.stringify({ items: kvs, next }));
}

async function transact(port: EtcdCalls, { body }: Asked): Promise<Outcome> {
  const txn = translateTxn(body);
  const reply = await port.call('txn', txn.request);
  if (reply.type !== 'ok') return reply;
  const result = txn.responseOf(reply.message);
  return result === undefined ? refusal('condition_failed') : respond(JSON.stringify(result));
}

async function grant(port: EtcdCalls, { body }: Asked): Promise<Outcome> {
  const reply = await port.call('grant', {
    TTL: secondsOf(grantSchema.parse(JSON.parse(body)).ttl),
  });
  return reply.type === 'ok' ? respond(JSON.stringify({ id: reply.message.ID })) : reply;
}

async function keepAlive(port: EtcdCalls, { name }: Asked): Promise<Outcome> {
  const reply = await port.call('keepAlive', { ID: name });
  if (reply.type !== 'ok') return reply;
  return reply.message.TTL > 0 ? respond('') : refusal('lease_not_found');
}

async function revoke(port: EtcdCalls, { name }: Asked): Promise<Outcome> {
  const reply = await port.call('revoke', { ID: name });
  return reply.type === 'ok' ? respond('') : reply;
}

/** Throws rather than rounds, because the history has the time that was asked for. */
function secondsOf(ttl: string): number {
  const seconds = leaseSeconds(Number.parseInt(ttl, 10));
  if (ttl !== `${seconds * 1_000}ms`) throw new Error(`etcd's API has no lease of ${ttl}`);
  return seconds;
}

function respond(body: string, keyRevision?: number): Outcome {
  const headers = keyRevision === undefined ? {} : { etag: `"${keyRevision}"` };
  return { type: 'ok', status: 200, headers, body };
}
