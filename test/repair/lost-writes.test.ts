/** Replicas remember how long each other's logs were, and so notice when one has lost writes. */
import { beforeEach, describe, expect, test } from 'vitest';
import { type Notice, notice } from '../../src/notices/notice.ts';
import type { ReplicaEvent } from '../../src/replica/ports.ts';
import { suspectIfLogIsShort, LostWriteDetector } from '../../src/repair/lost-writes.ts';
import type { SuspicionStore } from '../../src/repair/ports.ts';
import { DiskFullError } from '../../src/storage/database/storage-error.ts';
import type { PeerMessage } from '../../src/transport/messages/messages.ts';
import { NO_KNOWN_WRITES } from '../../src/transport/network.ts';
import { LoopBench } from '../replica/loop-bench.ts';

const BALLOT = { round: 1, leader: 1 };
const HEARTBEAT: PeerMessage = {
  type: 'heartbeat',
  epoch: 1,
  ballot: BALLOT,
  beat: 1,
  chosenUpTo: 0,
};
const PREPARE: PeerMessage = { type: 'prepare', epoch: 1, ballot: BALLOT, from: 1 };

interface Known {
  readonly id: number;
  readonly sequence: number;
  /** By default the incarnation in the membership. */
  readonly incarnation?: string;
}

function lifeOf(id: number): string {
  return String(id).padStart(32, '0');
}

function statusOf(known: readonly Known[]): PeerMessage {
  return {
    type: 'status',
    epoch: 1,
    promised: BALLOT,
    chosenUpTo: 0,
    appliedUpTo: 0,
    revision: 0,
    version: '',
    floor: 0,
    suspect: false,
    stateHash: '0'.repeat(32),
    disk: 'ok',
    known: known.map((one) => ({ incarnation: lifeOf(one.id), ...one })),
  };
}

const on = (loop: LoopBench['loop']) => ({ core: () => loop.core, suspect: () => loop.suspect() });
const OWN = { forks: { reportFor: () => undefined }, self: 3 };

class Mark implements SuspicionStore {
  readonly incarnation = lifeOf(3);
  suspicion: Notice | undefined;
  isBroken = false;

  storeSuspicion(reason: Notice): void {
    if (this.isBroken) throw new Error('EIO');
    this.suspicion ??= reason;
  }
}

let bench: LoopBench;
let mark: Mark;
let events: ReplicaEvent[];
let lostWrites: LostWriteDetector;

/** Replica 3 with one durable write. */
beforeEach(() => {
  bench = new LoopBench();
  bench.input({ type: 'message', from: 1, message: PREPARE });
  bench.endDiskWork();
  mark = new Mark();
  events = [];
  const { log, loop } = bench;
  const observe = (event: ReplicaEvent): void => void events.push(event);
  lostWrites = new LostWriteDetector({ ...OWN, log, directory: mark, ...on(loop), observe });
});

describe('a replica tells its peers', () => {
  test('how much of its log is durable, not how much is written', () => {
    expect(lostWrites.knownWritesFor(1)).toEqual({ sequence: 1, witnessed: 0 });
    const ballot = { round: 2, leader: 1 };
    bench.input({ type: 'message', from: 1, message: { ...PREPARE, ballot } });
    expect(bench.log.sequence).toBe(2);
    expect(lostWrites.knownWritesFor(1).sequence).toBe(1);
    bench.endDiskWork();
    expect(lostWrites.knownWritesFor(1).sequence).toBe(2);
  });

  test('the greatest length of their logs that it has heard of', () => {
    lostWrites.hear(lostWrites.senderOf(1), { sequence: 40, witnessed: 0 }, HEARTBEAT);
    lostWrites.hear(lostWrites.senderOf(1), { sequence: 39, witnessed: 0 }, HEARTBEAT);
    expect(lostWrites.knownWritesFor(1).witnessed).toBe(40);
    expect(lostWrites.knownWritesFor(2).witnessed).toBe(0);
    lostWrites.hear(lostWrites.senderOf(1), NO_KNOWN_WRITES, statusOf([{ id: 2, sequence: 7 }]));
    expect(lostWrites.knownWritesFor(2).witnessed).toBe(7);
  });
});

describe('a replica whose log has become shorter', () => {
  test.each([
    ['any message of a peer', { sequence: 0, witnessed: 2 }, HEARTBEAT],
    ['a peer that heard it from another one', NO_KNOWN_WRITES, statusOf([{ id: 3, sequence: 2 }])],
  ])('becomes a suspect when it learns that from %s', (_how, said, message) => {
    lostWrites.hear(lostWrites.senderOf(2), said, message);
    expect(mark.suspicion?.text).toBe(
      'its log ends at write 1, but replica 2 knows that write 2 was durable',
    );
    expect(bench.loop.core.isSuspect).toBe(true);
    expect(events).toEqual([
      { type: 'suspect', reason: mark.suspicion?.text, reasonCode: mark.suspicion },
    ]);
    lostWrites.hear(lostWrites.senderOf(1), { sequence: 0, witnessed: 9 }, HEARTBEAT);
    expect(events).toHaveLength(1);
  });

  test('is not a suspect if no peer knows of a longer log', () => {
    lostWrites.hear(
      lostWrites.senderOf(2),
      { sequence: 99, witnessed: 1 },
      statusOf([{ id: 3, sequence: 1 }]),
    );
    expect(mark.suspicion).toBeUndefined();
    expect(bench.loop.core.isSuspect).toBe(false);
  });

  test('is not a suspect if the longer log belonged to another incarnation', () => {
    const known = [
      { id: 3, incarnation: lifeOf(33), sequence: 9 },
      { id: 2, incarnation: lifeOf(22), sequence: 9 },
    ];
    lostWrites.hear(lostWrites.senderOf(1), NO_KNOWN_WRITES, statusOf(known));
    expect(mark.suspicion).toBeUndefined();
    expect(lostWrites.knownWritesFor(2).witnessed).toBe(0);
  });

  test('fails if the suspicion cannot be stored, before it votes again', () => {
    mark.isBroken = true;
    expect(() =>
      lostWrites.hear(lostWrites.senderOf(2), { sequence: 0, witnessed: 2 }, HEARTBEAT),
    ).toThrow('EIO');
  });

  test('drops votes that are waiting for a write', () => {
    const ballot = { round: 2, leader: 1 };
    bench.input({ type: 'message', from: 1, message: { ...PREPARE, ballot } });
    bench.loop.suspect();
    bench.endDiskWork();
    expect(bench.sent.map(({ message }) => message)).toEqual([
      expect.objectContaining({ type: 'promise', ballot: BALLOT }),
    ]);
  });

  test('sends those votes if it is not a suspect', () => {
    const ballot = { round: 2, leader: 1 };
    bench.input({ type: 'message', from: 1, message: { ...PREPARE, ballot } });
    bench.endDiskWork();
    expect(bench.sent).toHaveLength(2);
  });
});

describe('when the log is opened', () => {
  const nothing = { epoch: 1, highestRound: 0, promised: BALLOT };
  const recovered = { ...nothing, chosenUpTo: 0, proposals: [], floor: 0, base: 0, damagedUpTo: 0 };

  test('a log that ends before its witness makes the replica a suspect', () => {
    suspectIfLogIsShort(mark, { ...recovered, sequence: 89, witnessed: 90 });
    expect(mark.suspicion?.text).toMatch(
      /ends at write 89, but the witness file says that write 90 was durable/,
    );
  });

  test.each([
    [90, 90],
    [91, 90],
    [5, 0],
  ])('a log that ends at write %i, with a witness of %i, does not', (sequence, witnessed) => {
    suspectIfLogIsShort(mark, { ...recovered, sequence, witnessed });
    expect(mark.suspicion).toBeUndefined();
  });

  test('a suspect reports its reason again', () => {
    mark.storeSuspicion(notice('log_damaged', { detail: 'an old reason' }));
    const { log, loop } = bench;
    const observe = (event: ReplicaEvent): void => void events.push(event);
    expect(
      new LostWriteDetector({ ...OWN, log, directory: mark, ...on(loop), observe }),
    ).toBeDefined();
    expect(events).toMatchObject([{ type: 'suspect', reason: 'an old reason' }]);
  });
});

describe('a write of the log that failed', () => {
  test('makes the replica a suspect, since the data may or may not be on the disk', () => {
    lostWrites.writeFailed(new Error('IO error: Input/output error'));
    expect(mark.suspicion?.text).toBe('a write of its log failed: IO error: Input/output error');
  });

  test('does not if the disk was full', () => {
    lostWrites.writeFailed(new DiskFullError('the disk is full'));
    expect(mark.suspicion).toBeUndefined();
  });

  test('is ignored if the suspicion cannot be stored either', () => {
    mark.isBroken = true;
    lostWrites.writeFailed(new Error('IO error: Input/output error'));
    expect(mark.suspicion).toBeUndefined();
  });
});
