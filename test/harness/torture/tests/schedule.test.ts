import { expect, it } from 'vitest';
import { Random } from '../../simulator/random.ts';
import { runFaults } from '../schedule.ts';
import type { Fault, FaultContext } from '../fault.ts';

const NOT_THERE = (): never => {
  throw new Error('this test has no cluster');
};

function contextFor(isOver: () => boolean): FaultContext {
  return {
    get cluster() {
      return NOT_THERE();
    },
    get links() {
      return NOT_THERE();
    },
    random: new Random(1),
    clients: () => [],
    isOver,
    lasts: () => Promise.resolve(),
    begin: () => () => undefined,
    once: () => undefined,
    expect: () => undefined,
  };
}

function never(): boolean {
  return false;
}

function drawFor(name: string): Random {
  return new Random(name.length);
}

function faultOf(id: string, struck: string[]): Fault {
  const episode = (): Promise<void> => {
    struck.push(id);
    return Promise.resolve();
  };
  return { id, name: id, title: id, episode };
}

it('each fault gets its turn, and none begins after the run is over', async () => {
  const struck: string[] = [];
  const faults = ['N1', 'N3', 'N5', 'N15', 'N24'].map((id) => faultOf(id, struck));
  const isOver = (): boolean => struck.length >= 60;
  const contextOf = (): FaultContext => contextFor(isOver);
  await runFaults({ faults, random: drawFor, contextOf, giveUp: () => {} }, isOver);
  for (const { id } of faults) expect(struck.filter((one) => one === id).length).toBeGreaterThan(3);
  expect(struck.length).toBeLessThan(70);
});

it('rejects with the error of an episode', async () => {
  const fault: Fault = { ...faultOf('N1', []), episode: () => Promise.reject(new Error('torn')) };
  const striking = runFaults(
    { faults: [fault], random: drawFor, contextOf: () => contextFor(never), giveUp: () => {} },
    never,
  );
  await expect(striking).rejects.toThrow('torn');
});

it('waits for the other lanes before it rejects', async () => {
  const over = new AbortController();
  const isOver = (): boolean => over.signal.aborted;
  const struck: string[] = [];
  const torn: Fault = { ...faultOf('N1', []), episode: () => Promise.reject(new Error('torn')) };
  const long: Fault = {
    ...faultOf('N24', []),
    episode: async () => {
      struck.push('begun');
      while (!isOver()) await new Promise(setImmediate);
      struck.push('ended');
    },
  };
  const contextOf = (): FaultContext => contextFor(isOver);
  const giveUp = (): void => over.abort();
  const striking = runFaults({ faults: [torn, long], random: drawFor, contextOf, giveUp }, isOver);
  await expect(striking).rejects.toThrow('torn');
  expect(struck).toEqual(['begun', 'ended']);
});
