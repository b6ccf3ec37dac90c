/** Serving chosen slots to a peer that is behind: never a proposal that lost. */
import { expect, test, vi } from 'vitest';
import type { Ballot } from '../../../src/paxos/ballot.ts';
import { type EpochProposal, isSameCommand } from '../../../src/paxos/command.ts';
import type { Membership } from '../../../src/paxos/membership.ts';
import { readableAt } from '../../../src/replica/log/serve-chosen.ts';
import { slotKey } from '../../../src/storage/log/log-records.ts';
import { foundingMembership } from '../../paxos/founding.ts';
import { LoopBench } from '../loop-bench.ts';

const EPOCH = 1;

function proposalOf(ballot: Ballot, byte: number): EpochProposal {
  const command = { type: 'batch', timeMs: 0, bytes: new Uint8Array([byte]) } as const;
  return { epoch: EPOCH, slot: 1, ballot, command };
}

const LOST = proposalOf({ round: 1, leader: 1 }, 1);
const WON = proposalOf({ round: 2, leader: 2 }, 2);

test('a slot is not served from the log before its latest record is durable', () => {
  const bench = new LoopBench();
  const accept = { ...LOST, type: 'accept', chosenUpTo: 0 } as const;
  bench.input({ type: 'message', from: 1, message: accept });
  bench.endDiskWork();
  bench.input({ type: 'fetched', from: 2, proposals: [WON] });
  expect(bench.loop.core.learner.appliedUpTo).toBe(1);
  expect(bench.serve()()).toEqual([]);
  bench.endDiskWork();
  const later = bench.serve();
  bench.endDiskWork();
  expect(later()?.map(({ command }) => isSameCommand(command, WON.command))).toEqual([true]);
});

test('an accepted slot that is not chosen is not served', () => {
  const bench = new LoopBench();
  const accept = { ...LOST, type: 'accept', chosenUpTo: 0 } as const;
  bench.input({ type: 'message', from: 1, message: accept });
  bench.endDiskWork();
  expect(bench.serve()()).toEqual([]);
});

test('a read of the log counts as a disk operation until it returns', () => {
  const bench = new LoopBench();
  bench.input({ type: 'fetched', from: 2, proposals: [WON] });
  bench.endDiskWork();
  expect(bench.diskWaits.busyMs(700)).toBe(0);
  bench.serve();
  expect(bench.diskWaits.busyMs(700)).toBe(700);
  bench.endDiskWork();
  expect(bench.diskWaits.busyMs(700)).toBe(0);
});

test('a request that is repeated while the disk is slow shares the read of the first', () => {
  const bench = new LoopBench();
  bench.input({ type: 'fetched', from: 2, proposals: [WON] });
  bench.endDiskWork();
  const read = vi.spyOn(bench.log, 'read');
  const requests = [bench.serve(), bench.serve(), bench.serve()];
  bench.endDiskWork();
  expect(requests.map((served) => served()?.length)).toEqual([1, 1, 1]);
  expect(read).toHaveBeenCalledTimes(1);
  bench.serve();
  expect(read).toHaveBeenCalledTimes(2);
});

test('nothing is served for another epoch, or after the replica has stopped', () => {
  const bench = new LoopBench();
  bench.input({ type: 'fetched', from: 2, proposals: [WON] });
  bench.endDiskWork();
  expect(bench.serve(2)()).toBeUndefined();
  bench.loop.stop();
  expect(bench.serve()()).toBeUndefined();
});

test('a peer that asks for a damaged record is sent to fetch the state, and the log is cut there', () => {
  const bench = new LoopBench();
  bench.input({ type: 'fetched', from: 2, proposals: [WON] });
  bench.endDiskWork();
  const key = slotKey(EPOCH, 1);
  bench.database.write([{ key, value: Buffer.of(1, 2) }], { sync: true }, () => undefined);
  bench.endDiskWork();
  const answer = bench.answer();
  bench.endDiskWork();
  expect(answer()).toEqual({ type: 'trimmed', floor: 1 });
  expect(bench.damaged).toEqual([1]);
  expect(bench.loop.isStopped).toBe(false);
});

test('catch-up stops before the slot that raises the level beyond what the peer supports', () => {
  const { level: _, ...old } = foundingMembership({ replicas: 3 });
  const stop = (slot: number, membership: Membership): EpochProposal => {
    return { ...WON, slot, command: { type: 'stop', timeMs: 0, membership } };
  };
  const proposals = [WON, stop(2, old), stop(3, { ...old, level: 2 }), { ...WON, slot: 4 }];
  const answer = { type: 'chosenSlots', chosenUpTo: 4, proposals } as const;
  expect(readableAt(1, answer)).toEqual({ ...answer, proposals: proposals.slice(0, 2) });
  expect(readableAt(2, answer)).toEqual(answer);
});
