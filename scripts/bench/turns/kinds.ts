/** All rows of the benchmark, in their order: a row may use up the data of those before it. */
import { CLUSTER_KINDS } from './cluster-kinds.ts';
import { FLOOD_KINDS } from './flood-kinds.ts';
import { KEY_KINDS } from './key-kinds.ts';
import { LEASE_KINDS } from './lease-kinds.ts';
import { REFUSED_KINDS } from './refused-kinds.ts';
import type { Kind } from './site.ts';

export const ALL_KINDS: readonly Kind[] = [
  ...REFUSED_KINDS,
  ...FLOOD_KINDS,
  ...KEY_KINDS,
  ...LEASE_KINDS,
  ...CLUSTER_KINDS,
];
