/** A turn with a long command runs in stages, so that its copies do not add up. */
import { describe, expect, it } from 'vitest';
import { encodeBatch } from '../../src/kv/batch-codec.ts';
import { LoopBench } from './loop-bench.ts';

const LONG_BYTES = 1024 * 1024;

function postAccept(bench: LoopBench, slot: number, length: number): void {
  const command = {
    type: 'batch',
    timeMs: 0,
    bytes: encodeBatch([new Uint8Array(length)]),
  } as const;
  const ballot = { round: 1, leader: 1 };
  const message = { type: 'accept', epoch: 1, ballot, slot, command, chosenUpTo: 0 } as const;
  bench.loop.post(() => bench.loop.input({ type: 'message', from: 1, message }));
}

function votesOf(bench: LoopBench): readonly number[] {
  return bench.sent.flatMap(({ message }) => (message.type === 'accepted' ? [message.slot] : []));
}

function finish(bench: LoopBench): void {
  do bench.endDiskWork();
  while (bench.turn());
}

describe('the loop', () => {
  it('starts to write a short command in the turn in which it arrives', () => {
    const bench = new LoopBench();
    postAccept(bench, 1, 100);
    bench.turn();
    expect(bench.loop.commit.isBusy).toBe(true);
  });

  it("sends a leader's proposal to all followers before it starts its own write", () => {
    const bench = new LoopBench();
    bench.input({ type: 'campaign' });
    finish(bench);
    const ballot = bench.loop.core.acceptor.promised;
    const report = { chosenUpTo: 0, part: 0, parts: 1, accepted: [] };
    const message = { type: 'promise', epoch: 1, ballot, ...report } as const;
    bench.input({ type: 'message', from: 1, message });
    finish(bench);
    bench.sent.length = 0;
    const flushes: unknown[] = [];
    bench.onFlush = () =>
      flushes.push([bench.loop.commit.isBusy, ...bench.sent.map((one) => one.to)]);
    bench.input({ type: 'propose', bytes: encodeBatch([new Uint8Array(100)]) });
    expect(flushes).toEqual([[false, 1, 2]]);
    expect(bench.loop.commit.isBusy).toBe(true);
  });

  it('starts to write a long command one turn later, and votes only when it is durable', () => {
    const bench = new LoopBench();
    postAccept(bench, 1, LONG_BYTES);
    bench.turn();
    expect(bench.loop.commit.isBusy).toBe(false);
    bench.turn();
    expect(bench.loop.commit.isBusy).toBe(true);
    expect(votesOf(bench)).toEqual([]);
    finish(bench);
    expect(votesOf(bench)).toEqual([1]);
  });

  it('writes, applies and forwards long commands in a turn each', () => {
    const bench = new LoopBench();
    const stages: string[] = [];
    const handleLong = (stage: string) => () => {
      stages.push(stage);
      bench.loop.noteCommand(LONG_BYTES);
    };
    bench.onEventsEnd = handleLong('apply');
    bench.onTurnEnd = handleLong('forward');
    postAccept(bench, 1, LONG_BYTES);
    const turns = Array.from({ length: 4 }, () => {
      bench.turn();
      return [bench.loop.commit.isBusy, ...stages.splice(0)];
    });
    expect(turns).toEqual([[false], [true], [true, 'apply'], [true, 'forward']]);
  });

  it('is not kept from writing by further long commands', () => {
    const bench = new LoopBench();
    for (const slot of [1, 2]) {
      postAccept(bench, slot, LONG_BYTES);
      bench.turn();
    }
    expect(bench.loop.commit.isBusy).toBe(true);
    finish(bench);
    expect(votesOf(bench)).toEqual([1, 2]);
  });

  it('handles the events that arrive during a pause, also if nothing is written', () => {
    const bench = new LoopBench();
    const handled: string[] = [];
    bench.loop.post(() => bench.loop.noteCommand(LONG_BYTES));
    bench.turn();
    bench.loop.post(() => handled.push('event'));
    finish(bench);
    expect(handled).toEqual(['event']);
  });

  it('writes nothing if it is stopped during a pause', () => {
    const bench = new LoopBench();
    postAccept(bench, 1, LONG_BYTES);
    bench.turn();
    bench.loop.stop();
    finish(bench);
    expect(bench.log.sequence).toBe(0);
  });
});

describe('a loop that is stopped', () => {
  it('drops the remaining events of its turn', () => {
    const bench = new LoopBench();
    bench.loop.post(() => bench.loop.stop());
    postAccept(bench, 1, 100);
    finish(bench);
    expect(bench.loop.core.acceptor.accepted.size).toBe(0);
  });

  it('becomes idle when its write has ended, and sends no vote for it', () => {
    const bench = new LoopBench();
    postAccept(bench, 1, 100);
    bench.turn();
    bench.loop.stop();
    const results: unknown[] = [];
    bench.loop.whenIdle((error) => results.push(error));
    expect(results).toEqual([]);
    finish(bench);
    expect(results).toEqual([undefined]);
    expect(votesOf(bench)).toEqual([]);
  });
});
