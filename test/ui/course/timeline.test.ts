import { describe, expect, it } from 'vitest';
import {
  afterActions,
  continuedBy,
  movedTo,
  type Timeline,
} from '../../../src/ui/course/timeline.ts';
import type { Action } from '../../../src/course/engine/run.ts';

const crash = (who: string): Action => ({ type: 'crash', who });
const WRITTEN = [crash('A1'), crash('A2')];
const START: Timeline = { branches: [WRITTEN], branch: 0, step: 1 };

describe('a timeline', () => {
  it('starts no branch for what would have happened anyway', () => {
    expect(afterActions(START, [crash('A2')])).toMatchObject({ branches: [WRITTEN], step: 2 });
  });

  it('never changes the scenario, even at its end', () => {
    expect(afterActions(movedTo(START, 2), [crash('P1')]).branches).toEqual([
      WRITTEN,
      [...WRITTEN, crash('P1')],
    ]);
  });

  it('extends a branch at its end, and starts another in its past', () => {
    const own = afterActions(afterActions(START, [crash('P1')]), [crash('P2')]);
    expect(afterActions(movedTo(own, 0), [crash('L1')]).branches).toEqual([
      WRITTEN,
      ['A1', 'P1', 'P2'].map(crash),
      [crash('L1')],
    ]);
  });

  it('undoes an action together with the steps that followed by themselves', () => {
    expect(
      continuedBy(afterActions(START, [crash('P1')]), { type: 'deliver', message: 1 }).before,
    ).toBe(START);
  });
});
