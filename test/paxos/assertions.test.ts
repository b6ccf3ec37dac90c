/** The additions notice a state that only a bug could produce. Replica 1 leads. */
import { expect, test } from 'vitest';
import { holdsLeaderLease } from '../../src/paxos/leader-lease/holding.ts';
import { Cores, type CoresOptions } from './cores.ts';

function led(options: Partial<CoresOptions> = {}): Cores {
  const cores = new Cores({ replicas: 3, ...options });
  cores.nowMs = 1_000;
  cores.elect(1);
  return cores;
}

test("a read index below the leader's own NOOP", () => {
  const cores = led();
  cores.input(1, { type: 'read', nonce: 1 });
  const { reads } = cores.leaderRole(1);
  reads.round &&= { ...reads.round, readIndex: 0 };
  expect(() => cores.deliver()).toThrow('I15: a read index covers');
});

test('a shared vote that covers a stop', () => {
  const cores = led();
  cores.hangDisk(1);
  cores.input(1, { type: 'propose', bytes: new Uint8Array(1), awaitedBy: [2] });
  cores.take();
  cores.leaderRole(1).stop = 2;
  expect(() => {
    cores.wakeDisk(1);
    cores.deliver();
  }).toThrow('I20: no shared vote');
});

test("a leader's lease that outlives the start of a handover", () => {
  const cores = led({ limits: { leaseGrantMs: 300 } });
  cores.leaderRole(1).transfer = { to: 2, ticks: 0, takesLastBatch: false };
  expect(() => holdsLeaderLease(cores.core(1), cores.nowMs)).toThrow('I17: a leader drops');
});

test('a member lease that leaves out inherited slots', () => {
  const cores = led({ readLeasesMs: { 3: 1_000 } });
  cores.leaderRole(1).nextSlot = 1;
  expect(() => cores.run(20)).toThrow('I17: a grant covers');
});
