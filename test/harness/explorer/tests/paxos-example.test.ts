/**
 * Checks the explorer against an independent count: Stateright finds 16,668 states in its example.
 */
import { describe, expect, test } from 'vitest';
import * as explorer from '../explorer.ts';
import * as example from '../paxos-example/example-system.ts';
import { isLinearizable, type RegisterCall } from '../paxos-example/register-history.ts';

describe("Stateright's example", () => {
  test('has 16,668 states, all of them linearizable', () => {
    const report = explorer.explore(new example.PaxosExample());
    expect(report).toMatchObject({ verdict: 'complete', states: 16_668 });
    expect(explorer.isClean(report)).toBe(true);
    // Stateright's shortest path to a read value has the same length.
    expect(report.reached[0]?.path).toHaveLength(8);
  });

  test('has no contention with a single client', () => {
    const report = explorer.explore(new example.PaxosExample({ servers: 3, clients: 1 }));
    expect(report).toMatchObject({ verdict: 'complete', states: 265 });
  });
});

describe('a history of the example', () => {
  test('allows a read of a write that is still open', () => {
    const writer = { completed: [], underWay: write('A', [0, 0]) };
    const seen = { completed: [read('A', [0, 0])], underWay: undefined };
    const unseen = { completed: [read('', [0, 0])], underWay: undefined };
    expect(isLinearizable([writer, seen])).toBe(true);
    expect(isLinearizable([writer, unseen])).toBe(true);
  });

  test('requires a read to return a write that was answered before', () => {
    const writer = { completed: [write('A', [0, 0])], underWay: undefined };
    expect(isLinearizable([writer, { completed: [read('', [1, 0])], underWay: undefined }])).toBe(
      false,
    );
    expect(isLinearizable([writer, { completed: [read('', [0, 0])], underWay: undefined }])).toBe(
      true,
    );
  });

  test('does not allow a read of a value that was never written', () => {
    const reader = { completed: [read('B', [0, 0])], underWay: undefined };
    expect(isLinearizable([{ completed: [], underWay: undefined }, reader])).toBe(false);
  });
});

function write(value: string, after: readonly number[]): RegisterCall {
  return { input: { type: 'write', value }, after, output: undefined };
}

function read(output: string, after: readonly number[]): RegisterCall {
  return { input: { type: 'read' }, after, output };
}
