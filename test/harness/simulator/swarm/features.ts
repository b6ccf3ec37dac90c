/**
 * Swarm testing (Groce and others, 2012): each seed turns each feature on or off, independently.
 * Leaving features out matters as much as combining them, because one can hide the bug of another.
 */
import { RandomStreams } from '../random.ts';

export const FEATURES = [
  'nonVoters',
  'priorities',
  'memberLeases',
  'leaderLease',
  'flexibleQuorums',
  'followerQuorums',
  'transfers',
  'memberChanges',
  'rejoins',
  'upgrade',
  'forks',
  'backups',
  'snapshots',
  'tokens',
  'quotas',
  'locks',
  'watches',
  'etcdOperations',
  'rests',
] as const;

export type Feature = (typeof FEATURES)[number];
export type Pair = `${Feature} + ${Feature}`;

/** The pairs that a long run need not reach, each with the reason why it cannot occur. */
const IMPOSSIBLE: { readonly [Name in Pair]?: string } = {
  'memberLeases + rests': 'heartbeats renew read leases',
  'leaderLease + rests': 'heartbeats renew read leases',
};

export const POSSIBLE_PAIRS: readonly Pair[] = pairsOf(FEATURES).filter(
  (pair) => !(pair in IMPOSSIBLE),
);

export function drawFeatures(seed: number): readonly Feature[] {
  const random = new RandomStreams(seed).of('features');
  const drawn = FEATURES.filter(() => random.chance(0.5));
  const leaseless = drawn.filter((one) => one !== 'memberLeases' && one !== 'leaderLease');
  // With read leases nobody rests, so most worlds that drew both do without the leases.
  if (drawn.includes('rests')) return random.chance(0.25) ? drawn : leaseless;
  // Resting is the default, so most worlds that could rest do.
  return leaseless.length === drawn.length && random.chance(0.75) ? [...drawn, 'rests'] : drawn;
}

export function mayRest(plan: { readonly features?: readonly Feature[] }): boolean {
  return has(plan, 'rests') && !has(plan, 'memberLeases') && !has(plan, 'leaderLease');
}

/** `features` must be in the order of `FEATURES`. */
export function pairsOf(features: readonly Feature[]): Pair[] {
  return features.flatMap((one, at) =>
    features.slice(at + 1).map((other): Pair => `${one} + ${other}`),
  );
}

export function has(plan: { readonly features?: readonly Feature[] }, feature: Feature): boolean {
  return plan.features?.includes(feature) === true;
}
