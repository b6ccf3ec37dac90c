/** Generators for the values that several peer messages share. */
import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { type Ballot, ZERO_BALLOT } from '../../../src/paxos/ballot.ts';
import { NEWEST_LEVEL } from '../../../src/paxos/cluster-level.ts';
import type { Command } from '../../../src/paxos/command.ts';
import {
  type Member,
  type Membership,
  membershipProblem,
  type QuorumSizes,
} from '../../../src/paxos/membership.ts';
import { type Lineage, MAX_RUNS } from '../../../src/storage/state/lineage.ts';
import { MAX_REPLICA_ID } from '../../../src/transport/limits.ts';
import { BASE64_SLICE_BYTES } from '../../../src/transport/messages/json-checks.ts';
import { fields, optional, variants } from '../../support/complete-arbitraries.ts';

export const between = (min: number, max: number) => fc.integer({ min, max });
export const few = <T>(item: fc.Arbitrary<T>) => fc.array(item, { maxLength: 3 });
export const hex = (digits: number) => fc.stringMatching(new RegExp(`^[0-9a-f]{${digits}}$`));

export const count = fc.maxSafeNat();
/** It leaves room for the next epoch, or a few more slots. */
export const positive = between(1, Number.MAX_SAFE_INTEGER - 8);
export const flag = fc.boolean();
export const present = optional(fc.constant(true));
export const text = fc.string({
  unit: fc.constantFrom('a', '"', '\\', '\n', '}', 'é', '键', '🙂'),
});
export const id = between(1, MAX_REPLICA_ID);
export const hex128 = hex(32);
export const hex128OrEmpty = fc.oneof(hex128, fc.constant(''));
export const capacity = fc.constantFrom('ok', 'low', 'full');
export const level = between(2, NEWEST_LEVEL);
export const url = fc
  .tuple(
    fc.constantFrom('http://a', 'https://bücher.example', 'http://[::1]'),
    between(1024, 65_535),
  )
  .map((parts) => parts.join(':'));

/** Short ones, and those around the lengths at which another encoder or decoder takes over. */
export const bytes: fc.Arbitrary<Uint8Array> = fc
  .tuple(
    fc.oneof(
      between(0, 9),
      between(2_500, 3_500),
      between(-3, 3).map((n) => BASE64_SLICE_BYTES + n),
    ),
    fc.uint8Array({ minLength: 1 }),
  )
  .map(([length, pattern]) => Buffer.alloc(length, pattern));

export const ballot = fields<Ballot>({ round: positive, leader: id });
export const promised = fc.oneof(ballot, fc.constant(ZERO_BALLOT));
export const quorums = fields<QuorumSizes>({ phase1: between(1, 2), phase2: between(1, 2) });

const member = fields<Member>({
  id,
  incarnation: hex128,
  role: fc.constantFrom('voter', 'nonVoting', 'joining'),
  peerUrl: url,
  clientUrl: url,
  replaces: optional(id),
  readLeaseMs: optional(positive),
  priority: optional(positive),
});

/** Only a joining member replaces another one: here the first. */
const members = fc
  .array(member, { minLength: 2, maxLength: 4 })
  .map((all) =>
    all.map(({ replaces, ...one }) =>
      replaces !== undefined && one.role === 'joining'
        ? { replaces: all[0]?.id ?? 0, ...one }
        : one,
    ),
  );

export const membership = fields<Membership>({
  clusterId: hex128,
  epoch: positive,
  members,
  quorums,
  intendedQuorums: optional(
    fields({ voters: between(1, 9), phase1: between(1, 9), phase2: between(1, 9) }),
  ),
  level: optional(level),
}).filter((one) => membershipProblem(one) === undefined);

export const command = variants<Command>({
  batch: { timeMs: count, bytes },
  noop: { timeMs: count, ballot },
  stop: { timeMs: count, membership },
});

/** A stop must name the epoch after the one that it is proposed in. */
export function inEpoch(epoch: number, one: Command): Command {
  if (one.type !== 'stop') return one;
  return { ...one, membership: { ...one.membership, epoch: epoch + 1 } };
}

export const lineage = fields<Lineage>({
  slot: between(2 ** 52, Number.MAX_SAFE_INTEGER),
  hash: count,
  runs: fc
    .array(fields<Lineage['runs'][number]>({ slot: between(1, 2 ** 52), hash: count }), {
      maxLength: MAX_RUNS,
      size: 'max',
    })
    .map((runs) => runs.toSorted((a, b) => a.slot - b.slot)),
});
