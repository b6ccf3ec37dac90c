/**
 * I26: a simulated world does not use the clock, random numbers, timers or files of the machine.
 * Each of these throws while the worlds of this test run.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { loadXxh64 } from '../../src/storage/xxh64.ts';
import { World } from '../harness/simulator/world.ts';
import { seedsUpTo } from '../harness/simulator/tests/worlds.ts';

const SEEDS = 12;

const GLOBALS: readonly (readonly [object, string])[] = [
  [Date, 'now'],
  [Math, 'random'],
  [globalThis, 'setTimeout'],
  [globalThis, 'setInterval'],
  [globalThis, 'setImmediate'],
  [globalThis, 'queueMicrotask'],
  [process, 'hrtime'],
  [process, 'nextTick'],
  [performance, 'now'],
];
const FILES: readonly (readonly [object, string])[] = [
  [fs, 'readFileSync'],
  [fs, 'writeFileSync'],
  [fs, 'openSync'],
  [fs, 'writeSync'],
  [fs, 'readFile'],
  [fs, 'writeFile'],
  [fs, 'open'],
];

/** Runs a function while each of these throws, and restores them afterwards. */
function trapped(run: () => void): void {
  const undo = [...GLOBALS, ...FILES].map(([owner, name]) => {
    const before = Object.getOwnPropertyDescriptor(owner, name);
    const trap = (): never => {
      throw new Error(`trap: ${name}`);
    };
    Object.defineProperty(owner, name, { value: trap, configurable: true, writable: true });
    return () => {
      if (before === undefined) Reflect.deleteProperty(owner, name);
      else Object.defineProperty(owner, name, before);
    };
  });
  syncBuiltinESMExports();
  try {
    run();
  } finally {
    for (const restore of undo) restore();
    syncBuiltinESMExports();
  }
}

function hashOf(seed: number): string {
  return new World({ seed }).run().traceHash;
}

describe('a simulated world', () => {
  afterEach(() => vi.restoreAllMocks());

  const hashes = new Set<string>();

  test.each(seedsUpTo(SEEDS))('runs to its end without using the machine (seed %i)', (seed) => {
    const earlier = hashes.size;
    // This reads code, as an import does.
    loadXxh64();
    trapped(() => hashes.add(hashOf(seed)));
    expect(hashes.size).toBe(earlier + 1);
  });

  test('fails if it uses the machine', () => {
    const ways = [
      () => Date.now(),
      () => Math.random(),
      () => setTimeout(() => undefined, 0),
      () => process.hrtime(),
      () => performance.now(),
      () => fs.readFileSync('package.json'),
    ];
    for (const way of ways) expect(() => trapped(way)).toThrow('trap:');
    expect(Date.now()).toBeGreaterThan(0);
  });

  test('fails if a replica looks at the real clock', () => {
    const world = new World({ seed: 1 });
    const booted = world.ghost.booted.bind(world.ghost);
    vi.spyOn(world.ghost, 'booted').mockImplementation((id, boot) => {
      Date.now();
      booted(id, boot);
    });
    expect(() => trapped(() => world.run())).toThrow('trap: now');
  });

  test('is not changed by recording a trace', () => {
    const plain = new World({ seed: 7 }).run();
    expect(new World({ seed: 7, isRecording: true }).run()).toEqual(plain);
  });
});
