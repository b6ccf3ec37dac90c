/** The rules that the server adds to the papers: what is chosen with each of them, and without. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { scenarioNamed } from '../../../src/course/catalogue.ts';
import type { Action, Run, Scene } from '../../../src/course/engine/run.ts';
import { readStory } from '../../../src/course/engine/scenario.ts';
import { TWO_MAJORITIES } from '../../../src/course/engine/scenarios/new-member.ts';
import { OLD_DISK, SUSPECT } from '../../../src/course/engine/scenarios/old-disk.ts';
import { networkAtStart, sceneAfter } from '../../../src/course/engine/scene.ts';

function endOf({ actions, setting }: Run, ...more: readonly Action[]): Scene {
  const scene = sceneAfter(setting, [...actions, ...more]);
  expect(scene.ignored).toEqual([]);
  return scene;
}

function conflictsIn({ log }: Scene): unknown[] {
  return log.flatMap(({ alsoChosen, chosen, slot }) =>
    alsoChosen === undefined ? [] : [{ slot, values: [chosen, alsoChosen] }],
  );
}

/** What each replica has executed in a slot. */
function executedIn({ log }: Scene, slot: number): unknown[] | undefined {
  return log[slot - 1]?.cells.map(({ executed }) => executed);
}

function standingsIn({ tables }: Scene): unknown[] {
  return tables.map(({ office }) => office?.standing);
}

function durableIn({ tables }: Scene): unknown[] {
  return tables.map(({ rows }) => rows.filter((row) => row.isDurable).map(({ value }) => value));
}

/** Continues a scenario from where its drawing starts. Each number picks a possible action. */
function wander(name: string, picks: readonly number[], never: readonly Action['type'][]): Scene {
  const { actions, setting } = scenarioNamed(name);
  const taken = actions.slice(0, setting.startsAt);
  const network = networkAtStart(setting, 'en');
  for (const action of taken) network.apply(action, 0);
  for (const [index, pick] of picks.entries()) {
    const possible = network.scene([]).possible.filter(({ type }) => !never.includes(type));
    // Mostly deliveries, or hardly anything would be chosen.
    const deliveries = possible.filter(({ type }) => type === 'deliver');
    const among = index % 4 > 0 && deliveries.length > 0 ? deliveries : possible;
    const action = among[pick % among.length] ?? { type: 'wait' };
    const valued = action.type === 'propose' ? { ...action, value: `v${index}` } : action;
    network.apply(valued, 0);
    taken.push(valued);
  }
  return endOf({ setting, actions: taken });
}

const PICKS = fc.array(fc.noBias(fc.nat(999)), { minLength: 150, maxLength: 150 });

describe('a replica with an old copy of its disk', () => {
  it("loses 'cat' without the rule for suspects", () => {
    const scene = endOf(scenarioNamed('old-disk'));
    expect(conflictsIn(scene)).toEqual([{ slot: 2, values: ['cat', 'NOOP'] }]);
    expect(executedIn(scene, 2)).toEqual(["'cat'", undefined, 'NOOP']);
  });

  it("keeps 'cat' with the rule", () => {
    const scene = endOf(scenarioNamed('suspect'));
    expect(conflictsIn(scene)).toEqual([]);
    expect(executedIn(scene, 2)).toEqual(["'cat'", undefined, "'cat'"]);
    expect(standingsIn(scene)).toEqual([undefined, 'suspect', undefined]);
  });

  it('gives the promise that loses it only because the rule is broken', () => {
    const script = OLD_DISK.script.replace('break suspect', '');
    expect(() => readStory({ ...OLD_DISK, script })).toThrow('no promise is in flight from R2');
  });

  it('is no suspect after an ordinary restart', () => {
    const script = SUSPECT.script.replace('restore R2', 'crash R2\nrestart R2');
    expect(standingsIn(endOf(readStory({ ...SUSPECT, script })))).not.toContain('suspect');
  });

  it('stays a suspect after a restart, and cannot campaign', () => {
    const scene = endOf(
      scenarioNamed('suspect'),
      { type: 'crash', who: 'R2' },
      { type: 'restart', who: 'R2' },
    );
    expect(standingsIn(scene)[1]).toBe('suspect');
    expect(scene.possible).not.toContainEqual({ type: 'campaign', who: 'R2' });
  });

  it("loses 'cat' in spite of the rule if no witness reaches it", () => {
    const scene = endOf(scenarioNamed('no-witness'));
    expect(scene.broken).toEqual([]);
    expect(conflictsIn(scene)).toEqual([{ slot: 2, values: ['cat', 'NOOP'] }]);
  });
});

describe('a change of the members', () => {
  it('lets two majorities choose different values without the stop', () => {
    const scene = endOf(scenarioNamed('two-majorities'));
    expect(conflictsIn(scene)).toEqual([{ slot: 3, values: ['cat', 'NOOP'] }]);
    const votes = scene.log[2]?.cells.map(({ accepted }) => accepted?.command);
    expect(votes).toEqual(['cat', 'cat', 'NOOP', 'NOOP']);
    expect(executedIn(scene, 3)?.[0]).toBe("'cat'");
  });

  it('leaves one value in each slot with the stop', () => {
    const scene = endOf(scenarioNamed('stop'));
    expect(conflictsIn(scene)).toEqual([]);
    expect(scene.log.map(({ chosen }) => chosen)).toEqual(['NOOP', 'STOP R2 R3 R4', 'NOOP', 'cat']);
    expect(standingsIn(scene)).toEqual(['removed', undefined, undefined, undefined]);
  });

  it('lets the old voters go on only because the rule is broken', () => {
    const script = TWO_MAJORITIES.script.replace('break stop', '');
    expect(() => readStory({ ...TWO_MAJORITIES, script })).toThrow('no accept@3 is in flight');
  });

  it('survives a restart', () => {
    const stop = scenarioNamed('stop');
    const crashes = stop.setting.actors.map((who): Action => ({ type: 'crash', who }));
    expect(durableIn(endOf(stop, ...crashes))).toEqual(durableIn(endOf(stop)));
  });
});

describe('whatever the reader does', () => {
  it('the stop keeps one value in each slot, unless a disk is wiped', () => {
    let changed = 0;
    fc.assert(
      fc.property(PICKS, (picks) => {
        const scene = wander('stop', picks, ['wipe', 'break', 'cut']);
        if (standingsIn(scene).includes('removed')) changed += 1;
        expect(conflictsIn(scene)).toEqual([]);
        expect(scene.moments.filter(({ why }) => why.name === 'stopsItself')).toEqual([]);
      }),
    );
    expect(changed).toBeGreaterThan(0);
  });

  it('only a disk that has lost writes makes a suspect', () => {
    fc.assert(
      fc.property(PICKS, (picks) => {
        const scene = wander('suspect', picks, ['wipe', 'restore', 'cut']);
        expect(standingsIn(scene)).not.toContain('suspect');
      }),
    );
  });

  it.each(['old-disk', 'two-majorities'])('%s can carry out each action that it offers', (name) => {
    fc.assert(
      fc.property(PICKS, (picks) => {
        expect(wander(name, picks, ['cut']).ignored).toEqual([]);
      }),
    );
  });
});
