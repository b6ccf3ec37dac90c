/** A recorded run of the simulator or of torture, as steps to go through. */
import type { DrawnEvent } from '../diagram/drawing.ts';

/** What the reader can show or hide. Violations are always shown. */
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

/** All clients share one lane. */
export const CLIENTS = 'C';
/** In place of a lane, for what concerns the whole cluster. */
export const EVERYONE = '';

/** The last thing of each sort that the run has recorded about a replica. */
export interface ReplicaState {
  /** `silent`: a real process has not reported its status for a second. */
  readonly life?: 'up' | 'down' | 'silent';
  readonly role?: string | undefined;
  readonly promised?: string | undefined;
  readonly vote?: string;
  readonly chosen?: number;
  readonly applied?: number;
}

/** Steps share one object until something changes, so any step's state is at hand at once. */
export interface ClusterState {
  /** By lane. */
  readonly replicas: Readonly<Record<string, ReplicaState>>;
  /** The faults that are active, by id. Only torture records when a fault ends. */
  readonly faults: ReadonlyMap<number, string>;
}

export interface Step extends Pick<DrawnEvent, 'on' | 'from' | 'text' | 'end' | 'phase'> {
  readonly kind: Kind;
  /** Selects its sentence (`sentences.ts`), which may name the next four. */
  readonly topic: string;
  readonly ballot?: string | undefined;
  readonly slot?: number | undefined;
  readonly client?: number;
  /** A command, or other words of the trace. */
  readonly quote?: string | undefined;
  readonly atMs: number;
  /** After the step. */
  readonly state: ClusterState;
  /** For a message: when it was sent, and the index of the last step before that. */
  readonly sent?: { readonly atMs: number; readonly after: number };
  /** Why a message was lost, or that it is a second copy. */
  readonly note?: 'chance' | 'cut' | 'down' | 'repeated';
  readonly detail?: string;
}

export interface Recording {
  readonly source: 'simulator' | 'torture';
  readonly seed: number;
  /** Their lanes: `R1`, `R2` and so on. */
  readonly replicas: readonly string[];
  /** At least one. */
  readonly steps: readonly Step[];
  readonly kinds: ReadonlySet<Kind>;
  /** Indexes of steps, in order. */
  readonly faults: readonly number[];
  readonly violations: readonly number[];
}

export function timeText(atMs: number): string {
  return `${(atMs / 1_000).toFixed(4)} s`;
}
