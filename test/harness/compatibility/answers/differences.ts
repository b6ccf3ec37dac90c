/** Compares two responses field by field. This is the whole list of what may differ. */
import { isObject } from '../../../../src/client/json.ts';
import type { RevisionMap } from './revision-map.ts';

export const ALLOWED = {
  identity: 'cluster_id, member_id and raft_term have other values, and are never 0',
  revisions: 'revisions are higher by what leases have added',
  remaining: 'the remaining TTL of a lease depends on the moment',
  order: 'leases, and the keys of a lease, come in no fixed order',
  chosenId: 'the server chooses the id of a lease that asks for none',
  parserText: 'the text that explains a malformed request is that of another parser',
  gateway:
    'Debian builds etcd with a newer JSON gateway: an error lacks the field `error`, and 412 and 405 are 400 and 501',
  addition: 'Synod sends a field that etcd leaves out, at least in version 3.4',
  lockCode: 'an error of a lock or an election has its own code, where etcd says Unknown',
  lockAgain: 'a second call for a lock with the same lease writes its key again',
  wonAt: 'a campaign that waited has the revision of its victory, where etcd has that of its start',
  membership: 'members, versions, sizes and hashes are those of another server',
} as const;
export type Allowed = keyof typeof ALLOWED;

/** The fields that hold a revision, in requests and in responses. */
export const REVISION = /(^|_)revision$|Revision$|^rev$/;
const IDENTITY = new Set(['cluster_id', 'member_id', 'raft_term']);
const UNORDERED = new Set(['leases', 'keys']);
/** That of etcd, and that of Synod. The code of gRPC in the body must still be the same. */
const NEWER_STATUSES = new Set(['400 412', '501 405']);
const TTL_SLACK_S = 5;

export interface Comparing {
  readonly revisions: RevisionMap;
  /** Fields that may have another value in this response, or be missing, and why. */
  readonly free?: Readonly<Record<string, Allowed>> | undefined;
  /** Is told each difference that is allowed. */
  allow(why: Allowed): void;
}

/** Returns a line for each difference that is not allowed. */
export function differencesOf(etcd: unknown, synod: unknown, how: Comparing, path = ''): string[] {
  const name = path.slice(path.lastIndexOf('.') + 1);
  const free = how.free?.[name];
  if (free !== undefined) return allowed(how, free, textOf(etcd) !== textOf(synod));
  if (path === '.status' && NEWER_STATUSES.has(`${String(etcd)} ${String(synod)}`))
    return allowed(how, 'gateway', true);
  if (isObject(etcd) && isObject(synod)) {
    const names = new Set([...Object.keys(etcd), ...Object.keys(synod)]);
    const lacksError = 'code' in etcd && !('error' in etcd) && synod['error'] === synod['message'];
    if (lacksError) allowed(how, 'gateway', names.delete('error'));
    const own = 'grantedTTL' in etcd && isNear(etcd['TTL'], synod['TTL']);
    if (own) allowed(how, 'remaining', names.delete('TTL') && etcd['TTL'] !== synod['TTL']);
    return [...names].flatMap((one) => differencesOf(etcd[one], synod[one], how, `${path}.${one}`));
  }
  if (Array.isArray(etcd) && Array.isArray(synod) && etcd.length === synod.length) {
    if (UNORDERED.has(name) && sortedText(etcd) === sortedText(synod)) {
      return allowed(how, 'order', textOf(etcd) !== textOf(synod));
    }
    return etcd.flatMap((one, at) => differencesOf(one, synod[at], how, `${path}[${at}]`));
  }
  if (isPositive(etcd) && isPositive(synod)) {
    if (IDENTITY.has(name)) return allowed(how, 'identity', etcd !== synod);
    if (REVISION.test(name)) {
      const translated = how.revisions.toEtcd(Number(synod));
      if (translated === Number(etcd)) return allowed(how, 'revisions', etcd !== synod);
      return [`${path}: etcd ${etcd}, Synod ${synod}, which is etcd's ${translated}`];
    }
  }
  return etcd === synod ? [] : [`${path}: etcd ${textOf(etcd)}, Synod ${textOf(synod)}`];
}

function allowed(how: Comparing, why: Allowed, differs: boolean): string[] {
  if (differs) how.allow(why);
  return [];
}

/** As JSON has numbers of 64 bits. */
function isPositive(value: unknown): value is string {
  return typeof value === 'string' && /^[1-9]\d*$/.test(value);
}

function isNear(a: unknown, b: unknown): boolean {
  return isPositive(a) && isPositive(b) && Math.abs(Number(a) - Number(b)) <= TTL_SLACK_S;
}

function sortedText(list: readonly unknown[]): string {
  return list.map(textOf).toSorted().join();
}

function textOf(value: unknown): string {
  return JSON.stringify(value) ?? 'nothing';
}
