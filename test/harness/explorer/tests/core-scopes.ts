/** Small scopes of the core, and what a search finds in one. */
import { CoreSystem } from '../core/core-system.ts';
import { type CoreScope, DEFAULT_CORE_SCOPE } from '../core/scope.ts';
import { explore, isClean } from '../explorer.ts';

export const CALM: CoreScope = { ...DEFAULT_CORE_SCOPE, crashes: 0 };
export const ONE_SLOT: CoreScope = { ...CALM, slots: 1 };
export const STOP: CoreScope = { ...CALM, slots: 3, nextVoters: [1, 2] };
export const ONE_LEADER: CoreScope = { ...DEFAULT_CORE_SCOPE, proposers: 1 };
export const READ: CoreScope = { ...CALM, proposers: 1, reader: 3 };
export const FOUR = { replicas: 4, nonVoting: [4], nextVoters: [1, 2, 3, 4] };
export const COMES_BACK: CoreScope = { ...ONE_SLOT, proposers: 1, campaigns: 2, crashes: 1 };

export function outcomeOf(scope: CoreScope) {
  const report = explore(new CoreSystem(scope));
  return { violation: report.violation, isClean: isClean(report), states: report.states };
}
