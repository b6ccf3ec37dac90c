/** The clusters in this folder, and what their own releases made of them. */
import { readFileSync } from 'node:fs';
import type { Ballot } from '../../../src/paxos/ballot.ts';
import type { Slot } from '../../../src/paxos/command.ts';
import type { clientViewOf } from './client-view.ts';

export const FOLDER = 'test/released/unapplied';
export const FIRST_PORT = 22_800;
export const CLUSTERS = [1, 2, 3, 4, 5, 6, 7, 8, 9]
  .map((level) => `level-${level}`)
  .concat('migrating');

/** The state after a slot. */
export interface SlotResult {
  readonly slot: Slot;
  readonly revision: number;
  readonly timeMs: number;
  readonly ballot: Ballot;
  /** The chained hash of the log, from level 6. */
  readonly lineage?: number | undefined;
  /** Absent in a legacy store, whose hash is of another kind. */
  readonly hash?: string | undefined;
}

/** What a replica's directory holds. */
export interface Figures {
  readonly store: 'legacy' | 'half copied' | 'engine with legacy remains' | 'engine';
  readonly appliedUpTo: Slot;
  readonly logEnd: Slot;
}

/** A response that a client got before the kill, for a slot that no state on disk has. */
export interface Acknowledged {
  readonly request: string;
  readonly status: number;
  readonly revision: number;
  /** What a successful put stored. */
  readonly value?: string | undefined;
}

export interface Expected {
  readonly replicas: readonly Figures[];
  readonly teamToken?: string | undefined;
  readonly acknowledged: readonly Acknowledged[];
  readonly view: Awaited<ReturnType<typeof clientViewOf>>;
  /** Each slot that a majority holds, and no state on disk. */
  readonly slots: readonly SlotResult[];
}

export function expectedOf(cluster: string): Expected {
  return JSON.parse(readFileSync(`${FOLDER}/${cluster}.json`, 'utf8'));
}
