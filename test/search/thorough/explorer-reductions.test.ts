/**
 * Shows that the reductions hide nothing. Explorations with and without them are compared, in
 * scopes that take a second or two.
 */
import { describe, expect, test } from 'vitest';
import { CoreSystem, type CoreSystemState } from '../../harness/explorer/core/core-system.ts';
import type { CoreAction } from '../../harness/explorer/core/narration.ts';
import { nameGhost } from '../../harness/explorer/core/ghost.ts';
import { nameMachine } from '../../harness/explorer/core/state-names.ts';
import {
  ALL_REDUCTIONS,
  type CoreScope,
  DEFAULT_CORE_SCOPE,
  NO_REDUCTIONS,
} from '../../harness/explorer/core/scope.ts';
import { explore, isClean } from '../../harness/explorer/explorer.ts';
import { distinct } from '../../harness/explorer/multiset.ts';
import type * as coreSystem from '../../harness/explorer/core/core-system.ts';
import type * as explorer from '../../harness/explorer/explorer.ts';
import { importMutant } from '../../support/mutant.ts';
import { WHOLE_NAMES } from '../../support/mutations.ts';
import {
  ALL_VOTES,
  HOLDER_LEADS,
  LEASE_AND_CRASH,
  LEASE_AND_RIVAL,
  READ_AND_RIVAL,
  RENEWAL,
  TWO_HOLDERS,
} from '../../harness/explorer/tests/follower-scopes.ts';

type Modules = typeof coreSystem & typeof explorer;

const CALM: CoreScope = { ...DEFAULT_CORE_SCOPE, crashes: 0 };
const ONE_SLOT: CoreScope = { ...CALM, slots: 1 };
const COMES_BACK: CoreScope = { ...ONE_SLOT, proposers: 1, campaigns: 2, crashes: 1 };
const OF_FOLLOWERS: readonly CoreScope[] = [
  { ...ALL_VOTES, crashes: 1 },
  READ_AND_RIVAL,
  TWO_HOLDERS,
  LEASE_AND_CRASH,
  LEASE_AND_RIVAL,
  HOLDER_LEADS,
  { ...RENEWAL, beats: 2 },
];

describe('the reductions', () => {
  test('only remove messages that have no effect, now or later', () => {
    for (const scope of [COMES_BACK, ONE_SLOT]) {
      const reductions = { ...ALL_REDUCTIONS, deadMessages: false };
      const system = new DeathWatch({ ...scope, reductions });
      expect(explore(system).verdict).toBe('complete');
      expect(system.seen).toBeGreaterThan(1_000);
    }
  });

  test('reach the same replica states without dead messages', () => {
    for (const scope of [ONE_SLOT, COMES_BACK, ...OF_FOLLOWERS]) {
      const reductions = { ...ALL_REDUCTIONS, deadMessages: false };
      const reduced = reachedBy(scope, placesOf);
      expect(reduced.size).toBeGreaterThan(100);
      expect(differences(reachedBy({ ...scope, reductions }, placesOf), reduced)).toEqual([]);
    }
  });

  test('hide nothing by delivering own messages at once, except that a candidate may lead without its own report', () => {
    const reductions = { ...ALL_REDUCTIONS, selfAtOnce: false };
    const same = reachedBy({ ...ONE_SLOT, reductions }, settledOf);
    expect(differences(same, reachedBy(ONE_SLOT, placesOf))).toEqual([]);
    const atOnce = reachedBy(COMES_BACK, placesOf);
    const atAnyTime = reachedBy({ ...COMES_BACK, reductions }, settledOf);
    expect([...atOnce].filter((text) => !atAnyTime.has(text))).toEqual([]);
    const added = [...atAnyTime].filter((text) => !atOnce.has(text));
    expect(added.filter((text) => !/leader 2\.1 .*1:2\.1=NOOP\(2\.1\)/.test(text))).toEqual([]);
  });

  test('reach the same disks and states whichever replica is the victim', () => {
    for (const scope of [COMES_BACK, { ...ONE_SLOT, proposers: 1, crashes: 1 }]) {
      const reductions = { ...ALL_REDUCTIONS, chosenVictim: false };
      const reduced = reachedBy(scope, idleOf);
      expect(reduced.size).toBeGreaterThan(30);
      expect(differences(reachedBy({ ...scope, reductions }, idleOf), reduced)).toEqual([]);
    }
  });

  test('leave nothing out of names that matters', async () => {
    const { CoreSystem: Plain, explore: search } = await importMutant<Modules>(
      WHOLE_NAMES,
      ['../test/harness/explorer/core/core-system.ts', '../test/harness/explorer/explorer.ts'],
      ['../test/harness/explorer', '../test/harness/checkers', 'paxos', 'runtime'],
    );
    for (const scope of [COMES_BACK, ONE_SLOT, ...OF_FOLLOWERS]) {
      const system = new Plain(scope);
      const seen = new Set<string>();
      const report = search(system, { onState: (state) => seen.add(placesOf(system, state)) });
      expect(differences(seen, reachedBy(scope, placesOf))).toEqual([]);
      const factor = scope.settled ? 1 : 2;
      expect(report.states).toBeGreaterThan(factor * explore(new CoreSystem(scope)).states);
    }
  });

  test('give the same verdict as an exploration without them', () => {
    const report = explore(
      new CoreSystem({ ...ONE_SLOT, proposers: 1, crashes: 1, reductions: NO_REDUCTIONS }),
    );
    expect(isClean(report)).toBe(true);
  });
});

/** Checks that messages called dead have no effect. */
class DeathWatch extends CoreSystem {
  seen = 0;

  override next(state: CoreSystemState, action: CoreAction): CoreSystemState | undefined {
    const after = super.next(state, action);
    const dead = distinct(state.network).filter((parcel) => this.#isDead(parcel, state));
    this.seen += dead.length;
    if (after === undefined) return after;
    const isStill = new Set(after.network);
    for (const parcel of dead) {
      const isGone = !isStill.has(parcel) || this.#isDead(parcel, after);
      if (!isGone) throw new Error(`it lives again: ${this.describe(action, state, after)}`);
    }
    if (action.type !== 'deliver' || !dead.includes(action.parcel)) return after;
    const isSame = after.machines.every((machine, index) => machine === state.machines[index]);
    const answers = after.network.filter((parcel) => !state.network.includes(parcel));
    if (!isSame || !answers.every((parcel) => this.#isDead(parcel, after))) {
      throw new Error(`it has an effect: ${this.describe(action, state, after)}`);
    }
    return after;
  }

  #isDead(parcel: number, { machines }: CoreSystemState): boolean {
    const { from, to } = this.table.parcels.valueOf(parcel);
    return this.table.isDead(parcel, machines[from - 1] ?? 0, machines[to - 1] ?? 0);
  }
}

/** The elements that only one of the sets has. */
function differences(a: ReadonlySet<string>, b: ReadonlySet<string>): readonly string[] {
  return [...[...a].filter((text) => !b.has(text)), ...[...b].filter((text) => !a.has(text))];
}

type Projection = (system: CoreSystem, state: CoreSystemState) => string | undefined;

function reachedBy(scope: CoreScope, project: Projection): ReadonlySet<string> {
  const system = new CoreSystem(scope);
  const reached = new Set<string>();
  const report = explore(system, {
    onState: (state) => {
      const projected = project(system, state);
      if (projected !== undefined) reached.add(projected);
    },
  });
  expect(report.verdict).toBe('complete');
  return reached;
}

function placesOf(system: CoreSystem, { machines, ghost, crashesLeft }: CoreSystemState): string {
  const names = machines.map((machine) => nameMachine(system.table.machines.valueOf(machine)));
  return [...names, nameGhost(system.table.ghosts.valueOf(ghost)), crashesLeft].join('\n');
}

/** Whether no replica has a message to itself in transit. */
function settledOf(system: CoreSystem, state: CoreSystemState): string | undefined {
  if (state.network.some((number) => isToItself(system, number))) return undefined;
  return placesOf(system, state);
}

/**
 * Whether no write is pending. Leaves out `chosenUpTo` on disk, which only matters to a replica
 * that crashes.
 */
function idleOf(
  system: CoreSystem,
  { machines, crashesLeft }: CoreSystemState,
): string | undefined {
  const all = machines.map((machine) => system.table.machines.valueOf(machine));
  if (all.some(({ pending }) => pending.length > 0)) return undefined;
  const names = all.map((machine) =>
    nameMachine({ ...machine, hasSlowDisk: false, disk: { ...machine.disk, chosenUpTo: 0 } }),
  );
  return [...names, crashesLeft].join('\n');
}

function isToItself(system: CoreSystem, number: number): boolean {
  const { from, to } = system.table.parcels.valueOf(number);
  return from === to;
}
