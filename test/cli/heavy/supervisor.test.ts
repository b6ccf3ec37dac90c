/** The supervisor's rules, for random trees of processes and random orders. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Rules, type Version } from '../../../src/cli/coordination/supervisor.ts';
import { type Behaviour, type Process, ProcessTree } from '../process-tree.ts';

const RUNS = { numRuns: 2_000 };
const TRIAL_MS = 10_000;
/** Longer than any grace period, delay and trial together. */
const CALM_MS = 200_000;

const behaviourOf = (depth: number): fc.Arbitrary<Behaviour> =>
  fc.record({
    isShell: fc.boolean(),
    stopMs: fc.constantFrom(0, 30, 900, 8_000, Infinity),
    stopsChildren: fc.boolean(),
    children: depth === 0 ? fc.constant([]) : fc.array(behaviourOf(depth - 1), { maxLength: 2 }),
  });
const anyRules: fc.Arbitrary<Rules> = fc.record({
  graceMs: fc.constantFrom(100, 1_000, 5_000, 30_000),
  isService: fc.boolean(),
  isForeground: fc.constant(false),
  limitsStop: fc.boolean(),
  announcesStop: fc.boolean(),
});
const pause = fc.constantFrom(0, 1, 40, 700, 4_000, 12_000, 50_000);
const anyChange = fc.record({
  type: fc.constant('change'),
  version: fc.constantFrom<Version>(
    { name: 'first', environment: {} },
    { name: 'a', environment: { A: '1' } },
    { name: 'b', environment: { A: '2' } },
    { name: 'bad', environment: { CRASH: '20' } },
    { name: 'slowly bad', environment: { CRASH: '9000' } },
  ),
  delayMs: fc.constantFrom(0, 300, 5_000),
  trialMs: fc.constant(TRIAL_MS),
});
const anyInput = fc.oneof(
  { weight: 4, arbitrary: anyChange },
  fc.record({ type: fc.constant('lost'), withinMs: fc.constantFrom(0, 600, 60_000) }),
  fc.record({
    type: fc.constant('signal'),
    signal: fc.constantFrom('SIGTERM', 'SIGINT', 'SIGHUP', 'SIGUSR1'),
    isShell: fc.boolean(),
  }),
);

function started(rules: Rules, behaviour: Behaviour): ProcessTree {
  const tree = new ProcessTree(rules, behaviour);
  tree.step({
    type: 'change',
    version: { name: 'first', environment: {} },
    delayMs: 0,
    trialMs: 0,
  });
  return tree;
}

const got = ({ signals }: Process, name: string) => signals.filter(({ signal }) => signal === name);
const endOf = (all: readonly Process[]) => Math.max(...all.map((one) => one.endedAtMs ?? Infinity));

test('under any orders, no two runs overlap, and no process is hurried or left behind', () => {
  const script = fc.array(fc.tuple(pause, anyInput), { maxLength: 8 });
  const holds = fc.property(anyRules, behaviourOf(2), script, (rules, behaviour, steps) => {
    const tree = started(rules, behaviour);
    let [stoppedAtMs, goneByMs, killFromMs, orders] = [Infinity, Infinity, Infinity, 0];
    for (const [ms, input] of steps) {
      tree.wait(ms);
      if (tree.ended !== undefined) break;
      const isOrder = input.type === 'signal' && input.signal === 'SIGTERM';
      if (isOrder) orders++;
      if (isOrder || input.type === 'lost') stoppedAtMs = Math.min(stoppedAtMs, tree.nowMs);
      if (input.type === 'lost') {
        goneByMs = Math.min(goneByMs, tree.nowMs + Math.min(input.withinMs, rules.graceMs));
        killFromMs = goneByMs;
      }
      const startsBefore = tree.starts.length;
      tree.step(input);
      expect(stoppedAtMs <= tree.nowMs && tree.starts.length > startsBefore).toBe(false);
    }
    tree.wait(CALM_MS);

    expect(goneByMs < Infinity && tree.ended === undefined).toBe(false);
    expect(tree.ended?.endedBy === undefined ? [] : tree.alive).toEqual([]);
    for (const [index, { atMs, processes }] of tree.starts.entries()) {
      const [program] = processes;
      expect(atMs).toBeLessThanOrEqual(stoppedAtMs);
      expect(endOf(processes)).toBeLessThanOrEqual(tree.starts[index + 1]?.atMs ?? goneByMs);
      const stopBeganMs = Math.min(
        got(program, 'SIGTERM')[0]?.atMs ?? Infinity,
        program.endedAtMs ?? Infinity,
      );
      for (const one of processes) {
        const terms = got(one, 'SIGTERM');
        expect(terms.length).toBeLessThanOrEqual(one === program ? Math.max(1, orders) : 1);
        // A server stops its own workers.
        expect(terms[0]?.hadParent === true && one.parent?.behaviour.isShell !== true).toBe(false);
        for (const kill of got(one, 'SIGKILL'))
          expect(kill.atMs).toBeGreaterThanOrEqual(
            Math.min(killFromMs, stopBeganMs + rules.graceMs),
          );
      }
    }
  });
  fc.assert(holds, RUNS);
});

test('whatever the keys go through, the last version runs if it can, or else one that worked', () => {
  const script = fc.array(fc.tuple(pause, anyChange), { minLength: 1, maxLength: 8 });
  const holds = fc.property(anyRules, behaviourOf(1), script, (rules, behaviour, steps) => {
    const tree = started(rules, behaviour);
    for (const [ms, change] of steps) {
      tree.wait(ms);
      tree.step(change);
    }
    tree.wait(CALM_MS);
    const last = tree.starts.at(-1);
    const wanted = steps.at(-1)?.[1].version;
    expect(tree.ended).toBeUndefined();
    expect(last?.processes[0].isAlive).toBe(true);
    const isGood = wanted?.environment.CRASH === undefined;
    expect(last?.version.name === wanted?.name).toBe(isGood);
    // A bad version costs its own start, and that of the way back.
    expect(tree.starts.length).toBeLessThanOrEqual(1 + 2 * steps.length);
    for (const { atMs } of tree.starts.slice(1))
      expect(atMs).toBeGreaterThanOrEqual(Math.min(...steps.map(([, one]) => one.delayMs)));
  });
  fc.assert(holds, RUNS);
});

test('SIGTERM ends every process that heeds it, without SIGKILL, and after the announcement', () => {
  const heeding = (one: Behaviour): Behaviour => ({
    ...one,
    stopMs: Math.min(one.stopMs, 30),
    children: one.children.map(heeding),
  });
  const holds = fc.property(anyRules, behaviourOf(3).map(heeding), (given, behaviour) => {
    const tree = started({ ...given, graceMs: Math.max(given.graceMs, 1_000) }, behaviour);
    tree.step({ type: 'signal', signal: 'SIGTERM', isShell: behaviour.isShell });
    tree.wait(CALM_MS);
    const processes = tree.starts.flatMap((start) => start.processes);
    expect(tree.ended?.endedBy).toBe('SIGTERM');
    expect(processes.flatMap((one) => got(one, 'SIGKILL'))).toEqual([]);
    expect(processes[0]?.signals[0]?.atMs).toBe(given.announcesStop ? tree.announcedAtMs : 0);
  });
  fc.assert(holds, RUNS);
});

const SERVICE = {
  graceMs: 30_000,
  isService: true,
  isForeground: false,
  limitsStop: false,
  announcesStop: false,
};
const LEAF = { isShell: false, stopMs: 0, stopsChildren: false, children: [] };

test('a failure after the trial is not blamed on the change, and ends the command', () => {
  const tree = started(SERVICE, LEAF);
  const version = { name: 'late', environment: { CRASH: `${TRIAL_MS}` } };
  tree.step({ type: 'change', version, delayMs: 0, trialMs: TRIAL_MS });
  tree.wait(CALM_MS);
  expect(tree.ended).toMatchObject({ status: 1, endedBy: undefined });
});

test('a service that survives SIGQUIT is restarted for a change again', () => {
  const tree = started(SERVICE, LEAF);
  tree.step({ type: 'signal', signal: 'SIGQUIT', isShell: false });
  const version = { name: 'a', environment: { A: '1' } };
  tree.step({ type: 'change', version, delayMs: 0, trialMs: TRIAL_MS });
  tree.wait(CALM_MS);
  expect(tree.starts.map(({ atMs }) => atMs)).toEqual([0, SERVICE.graceMs]);
});
