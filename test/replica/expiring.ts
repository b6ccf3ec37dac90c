/** Everything that ends by cluster time. Each is made at a replica, which is then asked about it. */
import { assert } from 'vitest';
import { hasExpired } from '../../src/kv/access/token-secrets.ts';
import type { Operation } from '../../src/kv/operation.ts';
import type { CalmWorld } from './calm-world.ts';
import { put } from './engine-applier.ts';

/** Returns whether it has ended at that replica. */
type Make = (world: CalmWorld, at: number, ttlMs: number) => () => boolean;

const HOUR_MS = 3_600_000;

export const EXPIRING = {
  'a lease': (world, at, ttlMs) => {
    world.answered(world.write(at, { type: 'leaseGrant', ttlMs }));
    return () => world.store(at).timers.size === 0;
  },
  'a key': (world, at, ttlMs) => {
    world.answered(world.write(at, put('brief', { type: 'ttl', ttlMs })));
    return () => world.store(at).item('brief') === undefined;
  },
  'a token': (world, at, ttlMs) => firstSecret(world, at, token('web', '1', ttlMs)),
  'a token between two others': (world, at, ttlMs) => {
    const [later, earlier] = [token('later', '2', HOUR_MS), token('earlier', '3', ttlMs / 2)];
    world.answered(world.write(at, later));
    world.runMs(100);
    return firstSecret(world, at, earlier, token('web', '1', ttlMs));
  },
  'a replaced secret': (world, at, overlapMs) => {
    const renewal = { type: 'tokenRenew', name: 'web', hash: '2'.repeat(64), overlapMs } as const;
    return firstSecret(world, at, token('web', '1'), renewal);
  },
} as const satisfies Record<string, Make>;

function token(name: string, digit: string, ttlMs?: number): Operation {
  return { type: 'tokenCreate', name, hash: digit.repeat(64), rules: [], ttlMs };
}

/** Follows the first secret of the token `web`. */
function firstSecret(world: CalmWorld, at: number, ...operations: Operation[]): () => boolean {
  for (const operation of operations) world.answered(world.write(at, operation));
  return () => {
    const web = world.host(at).replica?.access.tokens.get('web');
    assert(web !== undefined);
    return hasExpired(web.replaced?.[0] ?? web, world.store(at).timeMs);
  };
}
