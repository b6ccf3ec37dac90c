/** The user's position in a scenario: its alternative branches, current step and undo history. */
import { encodeActions } from '../../course/engine/link.ts';
import type { Action } from '../../course/engine/run.ts';

export interface Timeline {
  /** Each branch's actions. Branch 0 is the original scenario, and never changes. */
  readonly branches: readonly (readonly Action[])[];
  readonly branch: number;
  /** Number of actions applied so far on the current branch. */
  readonly step: number;
  /** The timeline before the user's last action. */
  readonly before?: Timeline;
}

/** Limits on a timeline branch's length, because every step replays the branch from the start. */
export const MAX_STEPS = 1000;
export const MAX_TICKS = 1000;

export function actionsOf({ branch, branches }: Timeline): readonly Action[] {
  return branches[branch] ?? [];
}

export function movedTo(timeline: Timeline, step: number): Timeline {
  return { ...timeline, step: Math.max(0, Math.min(actionsOf(timeline).length, step)) };
}

/** Switches the timeline to another branch, positioned at its last step. */
export function switchedTo(timeline: Timeline, branch: number): Timeline {
  return movedTo({ ...timeline, branch }, Infinity);
}

/**
 * Adds the user's actions to the timeline. In the middle of a branch, this forks a new branch,
 * unless the actions match the steps that already come next.
 */
export function afterActions(timeline: Timeline, added: readonly Action[]): Timeline {
  const { branch, branches, step } = timeline;
  const old = actionsOf(timeline);
  const actions = [...old.slice(0, step), ...added];
  const next = { ...timeline, step: actions.length, before: timeline };
  if (sharedSteps(old, actions) === actions.length) return next;
  if (branch > 0 && step === old.length)
    return { ...next, branches: branches.with(branch, actions) };
  return { ...next, branches: [...branches, actions], branch: branches.length };
}

/** Adds an automatic action, which is undone together with the user's last action. */
export function continuedBy(timeline: Timeline, action: Action): Timeline {
  return { ...afterActions(timeline, [action]), before: timeline.before ?? timeline };
}

/** Returns the length of the common prefix of two branches. */
export function sharedSteps(one: readonly Action[], other: readonly Action[]): number {
  const first = one.findIndex((action, index) => !isSameAction(action, other[index]));
  return first === -1 ? one.length : first;
}

function isSameAction(one: Action, other: Action | undefined): boolean {
  return (
    one === other || (other !== undefined && encodeActions([one])[0] === encodeActions([other])[0])
  );
}

export function isTooLong(actions: readonly Action[]): boolean {
  const clock = actions.filter((action) => action.type === 'wait' || action.type === 'tick');
  const ticks = clock.reduce((sum, action) => sum + (action.ticks ?? 1), 0);
  return actions.length > MAX_STEPS || ticks > MAX_TICKS;
}
