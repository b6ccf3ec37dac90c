/** A recorded simulator or torture-test run, as a list of steps. */
import type { DrawnEvent } from '../diagram/drawing.ts';

/** The kinds of step that can be filtered out. Violations are always shown. */
export const KINDS = [
  'message',
  'heartbeat',
  'client',
  'chosen',
  'role',
  'storage',
  'status',
  'fault',
] as const;
export type Kind = (typeof KINDS)[number] | 'violation';

/** The sequence diagram lane that all clients share. */
export const CLIENTS = 'C';
/** Placeholder lane for events that affect the whole cluster. */
export const EVERYONE = '';

/** The most recently recorded value of each part of a replica's state. */
export interface ReplicaState {
  /** Whether the replica is running. `silent` means its process reported no status for a second. */
  readonly life?: 'up' | 'down' | 'silent';
  readonly role?: string | undefined;
  readonly promised?: string | undefined;
  readonly vote?: string;
  readonly chosen?: number;
  readonly applied?: number;
}

/** A snapshot of the cluster, stored on every step. Steps share one object until it changes. */
export interface ClusterState {
  /** Each replica's state, keyed by lane name. */
  readonly replicas: Readonly<Record<string, ReplicaState>>;
  /** The active faults, by id. Only torture-test traces record when a fault ends. */
  readonly faults: ReadonlyMap<number, string>;
}

/** Why a replica refused a ballot, and the ballot that it had promised. */
export interface Refusal {
  readonly why: 'outbid' | 'leads' | 'follows' | 'backs' | 'started' | 'waits';
  readonly promised: string;
}

export interface Step extends Pick<DrawnEvent, 'on' | 'from' | 'text' | 'end' | 'phase'> {
  readonly kind: Kind;
  /** Selects the template in `sentences.ts` that describes this step. */
  readonly topic: string;
  readonly ballot?: string | undefined;
  readonly slot?: number | undefined;
  readonly client?: number;
  /** A command or other string quoted from the trace. */
  readonly quote?: string | undefined;
  readonly atMs: number;
  /** The cluster's state after this step. */
  readonly state: ClusterState;
  /** The time at which this step's message was sent, and the index of the last step before then. */
  readonly sent?: { readonly atMs: number; readonly after: number };
  /** Why a message was lost, or `repeated` if it is a duplicate. */
  readonly note?: 'chance' | 'cut' | 'down' | 'repeated';
  readonly detail?: string;
  readonly refusal?: Refusal;
}

export interface Recording {
  readonly source: 'simulator' | 'torture';
  readonly seed: number;
  /** The replicas' lane names: `R1`, `R2` and so on. */
  readonly replicas: readonly string[];
  /** The run's steps in order. Never empty. */
  readonly steps: readonly Step[];
  readonly kinds: ReadonlySet<Kind>;
  /** Sorted indexes of the steps that are faults, won elections, and violations. */
  readonly faults: readonly number[];
  readonly elections: readonly number[];
  readonly violations: readonly number[];
}

export function timeText(atMs: number): string {
  return `${(atMs / 1_000).toFixed(4)} s`;
}
