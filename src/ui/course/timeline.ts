/** Where a reader is in a scenario: its branches, the current step, and what can be undone. */
import { encodeActs } from '../../course/engine/link-acts.ts';
import type { Act } from '../../course/engine/play.ts';

export interface Timeline {
  /** The first one is the scenario as it is written, and never changes. */
  readonly branches: readonly (readonly Act[])[];
  readonly branch: number;
  /** How many acts of the branch have happened. */
  readonly step: number;
  /** The timeline before the reader's last act. */
  readonly before?: Timeline;
}

/** Every step replays the branch from its start, which must stay quick. */
export const MAX_STEPS = 1000;
export const MAX_TICKS = 1000;

export function actsOf({ branch, branches }: Timeline): readonly Act[] {
  return branches[branch] ?? [];
}

export function movedTo(timeline: Timeline, step: number): Timeline {
  return { ...timeline, step: Math.max(0, Math.min(actsOf(timeline).length, step)) };
}

/** Goes to the end of another branch. */
export function switchedTo(timeline: Timeline, branch: number): Timeline {
  return movedTo({ ...timeline, branch }, Infinity);
}

/** Acting in the past starts a branch, unless the same would have happened next anyway. */
export function afterActs(timeline: Timeline, added: readonly Act[]): Timeline {
  const { branch, branches, step } = timeline;
  const old = actsOf(timeline);
  const acts = [...old.slice(0, step), ...added];
  const next = { ...timeline, step: acts.length, before: timeline };
  if (sharedSteps(old, acts) === acts.length) return next;
  if (branch > 0 && step === old.length) return { ...next, branches: branches.with(branch, acts) };
  return { ...next, branches: [...branches, acts], branch: branches.length };
}

/** Adds an act that the reader did not choose. It is undone together with the last one they did. */
export function continuedBy(timeline: Timeline, act: Act): Timeline {
  return { ...afterActs(timeline, [act]), before: timeline.before ?? timeline };
}

/** For how many steps two branches are the same. */
export function sharedSteps(one: readonly Act[], other: readonly Act[]): number {
  const first = one.findIndex((act, index) => !isSameAct(act, other[index]));
  return first === -1 ? one.length : first;
}

function isSameAct(one: Act, other: Act | undefined): boolean {
  return one === other || (other !== undefined && encodeActs([one])[0] === encodeActs([other])[0]);
}

export function isTooLong(acts: readonly Act[]): boolean {
  const clock = acts.filter((act) => act.type === 'wait' || act.type === 'tick');
  const ticks = clock.reduce((sum, act) => sum + (act.ticks ?? 1), 0);
  return acts.length > MAX_STEPS || ticks > MAX_TICKS;
}
