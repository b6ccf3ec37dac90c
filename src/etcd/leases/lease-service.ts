/** etcd's Lease service. It shares its leases with Synod's `/v1/leases` API. */
import { hiddenKeySearch } from '../../api/access/listed-leases.ts';
import type { Walk } from '../../api/range-scan.ts';
import { mapInSteps } from '../../api/admission/turns.ts';
import { mayReadKey, mayReadLeases, mayUseLeases } from '../../kv/access/rules.ts';
import type { Key } from '../../kv/key.ts';
import {
  decodeLease,
  heldRange,
  keyOfHeld,
  leaseKey,
  leaseOfKey,
  leasesRange,
} from '../../kv/leases/lease-records.ts';
import { MAX_LEASE_TTL_MS } from '../../kv/lifetime.ts';
import { FAILURES, ofServer } from '../failures.ts';
import type { CallOf, Handlers } from '../handlers.ts';
import { bytesOf } from '../keys.ts';
import { failWith, respondByReading, type Reading, type Work } from '../kv/reading.ts';
import type { Outgoing } from '../protocol/messages.ts';
import type { RequestOf } from '../protocol/methods.ts';
import {
  findLease,
  isLeaseIdOrZero,
  isShown,
  SECOND_MS,
  shownLease,
  ttlSecondsOf,
} from './client-leases.ts';
import { KeepAliveStream } from './keep-alive.ts';

/** Minimum lease TTL. Shorter ones are raised to it, as in etcd. */
const MIN_TTL_MS = 2_000;
/** The TTL reported for a lease that does not exist or has expired. */
const GONE = -1;
const INVALID_LEASE_ID = ofServer('invalidArgument', 'a lease ID must be from 1 to 2^53 - 1');

export function leaseService(): Handlers {
  return {
    LeaseGrant: grant,
    LeaseRevoke: revoke,
    LeaseKeepAlive: (call) => new KeepAliveStream(call),
    LeaseTimeToLive: timeToLive,
    LeaseLeases: (_request, call) => list(call),
  };
}

function grant({ ID: id, TTL: ttl }: RequestOf<'LeaseGrant'>, call: CallOf<'LeaseGrant'>): void {
  if (!isLeaseIdOrZero(id)) return call.fail(INVALID_LEASE_ID);
  const ttlMs = Math.max(MIN_TTL_MS, ttl * SECOND_MS);
  if (ttlMs > MAX_LEASE_TTL_MS) return call.fail(FAILURES.leaseTtlTooLarge);
  call.write({ type: 'leaseGrant', ttlMs, ...(id === 0 ? {} : { lease: id }) }, (answer) => {
    if (answer.type !== 'leaseGranted') throw new Error(`unexpected answer: ${answer.type}`);
    const header = call.header(answer.revision);
    call.respond({ header, ID: answer.lease, TTL: ttlSecondsOf(answer.ttlMs) });
  });
}

function revoke({ ID: id }: RequestOf<'LeaseRevoke'>, call: CallOf<'LeaseRevoke'>): void {
  findLease(call, { id, right: mayUseLeases }, (lease) => {
    if (lease === undefined) return call.fail(FAILURES.leaseNotFound);
    call.write({ type: 'leaseRevoke', lease }, ({ revision }) => {
      call.respond({ header: call.header(revision) });
    });
  });
}

function timeToLive(request: RequestOf<'LeaseTimeToLive'>, call: CallOf<'LeaseTimeToLive'>): void {
  const { ID, keys: wantsKeys } = request;
  const id = isLeaseIdOrZero(ID) ? ID : 0;
  function* work(reading: Reading): Work<Outgoing<'LeaseTimeToLiveResponse'>> {
    const { replica } = call;
    const header = call.header(reading.revision);
    const store = replica.store ?? (yield* failWith(FAILURES.unreadable));
    const lease = shownLease(store, id);
    if (lease === undefined) return { header, ID, TTL: GONE };
    if (!call.allows(call.caller.rightToLease('read', lease))) return {};
    const leftMs = Math.min(lease.ttlMs, Math.max(0, lease.untilMs - replica.clusterTimeMs()));
    const times = { TTL: Math.floor(leftMs / SECOND_MS), grantedTTL: ttlSecondsOf(lease.ttlMs) };
    if (!wantsKeys || lease.keys === 0) return { header, ID: id, ...times };
    return { header, ID: id, ...times, keys: yield* keysOfLease(call, reading, id) };
  }
  const keys = [leaseKey(id)];
  const consistency = call.port.api.defaultConsistency;
  respondByReading(call, { consistency, keys, right: mayReadLeases, work });
}

/** Lists a lease's keys, filtered by the caller's read rights at the end of the scan. */
function* keysOfLease(
  call: CallOf<'LeaseTimeToLive'>,
  reading: Reading,
  id: number,
): Work<readonly Uint8Array[]> {
  const keys: Key[] = [];
  const take: Walk['take'] = ({ entries, next }) => {
    for (const { key } of entries) keys.push(keyOfHeld(key));
    return next;
  };
  const { revision } = reading;
  yield* reading.walk({ ...heldRange(id), revision, keeps: 'keys', detailOf: () => 'name', take });
  const { rules } = call.caller;
  return yield* reading.inTurns(
    mapInSteps(keys, (key) =>
      rules === undefined || mayReadKey(rules, key) ? bytesOf(key) : undefined,
    ),
  );
}

function list(call: CallOf<'LeaseLeases'>): void {
  function* work(reading: Reading): Work<Outgoing<'LeaseLeasesResponse'>> {
    const { caller } = call;
    const ids: number[] = [];
    const take: Walk['take'] = ({ entries, next }) => {
      for (const { item, key } of entries) {
        const lease = decodeLease(item.value);
        if (isShown(lease) && caller.has(caller.rightToLease('read', lease)))
          ids.push(leaseOfKey(key));
      }
      return next;
    };
    yield* reading.walk({ ...leasesRange(1), revision: reading.revision, keeps: 'keys', take });
    const search = hiddenKeySearch(caller.rules, ids);
    if (search !== undefined) {
      yield* reading.walk({ revision: reading.revision, keeps: 'keys', ...search.walk });
      if (!call.allows(search.right)) return {};
    }
    const leases = yield* reading.inTurns(mapInSteps(ids, (ID) => ({ ID })));
    return { header: call.header(reading.revision), leases };
  }
  const consistency = call.port.api.defaultConsistency;
  respondByReading(call, { consistency, right: mayReadLeases, work });
}
