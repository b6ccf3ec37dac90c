/** The searches of `npm run explore -- --model repairs`. */

export interface RepairScope {
  readonly voters: number;
  readonly nonVoters: number;
  /** The first replicas, which are all copied at one moment, and later reset to that copy. */
  readonly resets: number;
  readonly writes: number;
  readonly changes: number;
}

export const REPAIR_SCOPES = {
  three: { voters: 3, nonVoters: 0, resets: 1, writes: 1, changes: 2 },
  'three-writes': { voters: 3, nonVoters: 0, resets: 1, writes: 2, changes: 1 },
  'three-changes': { voters: 3, nonVoters: 0, resets: 1, writes: 1, changes: 3 },
  four: { voters: 3, nonVoters: 1, resets: 1, writes: 1, changes: 1 },
  'four-changes': { voters: 3, nonVoters: 1, resets: 1, writes: 0, changes: 3 },
  'four-voters': { voters: 4, nonVoters: 0, resets: 2, writes: 1, changes: 1 },
} satisfies Record<string, RepairScope>;
