/** Finds out what the user's token may do with a prefix, before a rollback writes any of it. */
import type { Key as GivenKey } from '../../../client/names.ts';
import type { Send } from '../../../client/atomic-limits.ts';
import { AUTH, type OwnRule } from '../../../client/routes/auth.ts';
import { LEASES } from '../../../client/routes/leases.ts';
import {
  hasLeaseRule,
  mayReadRange,
  mayUseLeases,
  mayWriteRange,
  type Rules,
} from '../../../kv/access/rules.ts';
import { rangeOfPrefix } from '../../../kv/key-range.ts';
import type { Key } from '../../../kv/key.ts';
import { codeOf } from '../../session.ts';

export interface PrefixRights {
  readonly readsAll: boolean;
  readonly writesAll: boolean;
  readonly mayAttach: (lease: string) => Promise<boolean>;
}

export async function rightsOn(read: Send, prefix: GivenKey): Promise<PrefixRights> {
  const rules = (await read(AUTH.self())).rules.flatMap(keyAndLeaseRules);
  const range = rangeOfPrefix(Buffer.from(prefix).toString('latin1'));
  const foreign = new Map<string, boolean>();
  return {
    readsAll: mayReadRange(rules, range) === 'all',
    writesAll: mayWriteRange(rules, range),
    async mayAttach(lease) {
      if (hasLeaseRule(rules, 'write', 'leases')) return true;
      if (!mayUseLeases(rules)) return false;
      if (!foreign.has(lease)) foreign.set(lease, await isForeign(read, lease));
      return foreign.get(lease) === false;
    },
  };
}

async function isForeign(read: Send, lease: string): Promise<boolean> {
  try {
    return (await read(LEASES.get(lease, { consistency: 'linearizable' }))).foreign === true;
  } catch (error) {
    const code = codeOf(error);
    if (code !== 'forbidden' && code !== 'lease_expired') throw error;
    return code === 'forbidden';
  }
}

/** Converts a rule from the API to the form that the server's checks take. */
export function keyAndLeaseRules({
  allow,
  keys,
  keys64,
  leases,
  ownLeases,
  range,
  withoutRead,
}: OwnRule): Rules {
  if (leases) return [{ allow, leases }];
  if (ownLeases) return [{ allow, ownLeases }];
  if (range !== undefined) {
    const [start = '', end] = [keyOf(range.start, range.start64), keyOf(range.end, range.end64)];
    return [{ allow, range: { start, end }, ...(withoutRead && { withoutRead }) }];
  }
  const prefix = keyOf(keys, keys64);
  return prefix === undefined ? [] : [{ allow, keys: prefix }];
}

function keyOf(text: string | undefined, coded: string | undefined): Key | undefined {
  if (text !== undefined) return Buffer.from(text).toString('latin1');
  return coded === undefined ? undefined : Buffer.from(coded, 'base64url').toString('latin1');
}
