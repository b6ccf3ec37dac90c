/** Pending client writes: found by command id, and each one ends exactly once. */
import { describe, expect, test } from 'vitest';
import type { CommandAnswer } from '../../../src/kv/answer.ts';
import type { ReplicaId } from '../../../src/paxos/ballot.ts';
import type { WriteOutcome } from '../../../src/replica/outcomes.ts';
import {
  type Attempt,
  type PendingWrite,
  PendingWrites,
} from '../../../src/replica/writes/pending-writes.ts';

const LIMITS = { pendingRequests: 100, pendingBytes: 1_000 };
const ANSWER: CommandAnswer = { type: 'absent', revision: 7 };

function attempt(
  to: Attempt['to'],
  stamp = { epoch: 1, ballot: { round: 1, leader: 2 } },
): Attempt {
  return { to, stamp, sentAtMs: 0, repeats: 0 };
}

class Client {
  readonly outcomes = new Map<string, WriteOutcome[]>();

  request(id: string, options: Partial<PendingWrite> = {}): PendingWrite {
    const outcomes: WriteOutcome[] = [];
    this.outcomes.set(id, outcomes);
    return {
      id,
      bytes: new Uint8Array(10),
      deadlineAtMs: 100,
      origin: undefined,
      isTimeless: true,
      settle: (outcome) => outcomes.push(outcome),
      sent: undefined,
      ...options,
    };
  }

  of(id: string): WriteOutcome[] {
    return this.outcomes.get(id) ?? [];
  }
}

function started(...ids: readonly string[]): { client: Client; writes: PendingWrites } {
  const client = new Client();
  const writes = new PendingWrites(LIMITS);
  for (const id of ids) writes.add(client.request(id));
  return { client, writes };
}

describe('answers are matched by command id, not by slot (M37)', () => {
  test("another command's answer ends no request", () => {
    const { client, writes } = started('a', 'b');
    writes.take(attempt('log'));
    writes.applied('someone else', 5, ANSWER);
    expect(client.of('a')).toEqual([]);
    writes.applied('a', 6, ANSWER);
    expect(client.of('a')).toEqual([{ type: 'applied', slot: 6, answer: ANSWER }]);
    expect(client.of('b')).toEqual([]);
  });
});

describe('a finished request holds no memory', () => {
  test('it releases its command and its callback', () => {
    const client = new Client();
    const writes = new PendingWrites(LIMITS);
    const request = client.request('a');
    writes.add(request);
    writes.take(attempt('log'));
    writes.applied('a', 1, ANSWER);
    expect(client.of('a')).toHaveLength(1);
    expect(request.bytes).toHaveLength(0);
    request.settle({ type: 'unknown', reason: 'deadline' });
    expect(client.of('a')).toHaveLength(1);
  });
});

describe('each request ends exactly once', () => {
  test.each(['applied', 'expire', 'refuse', 'close'] as const)(
    'after `applied`, %s changes nothing',
    (later) => {
      const { client, writes } = started('a');
      writes.take(attempt(2));
      writes.applied('a', 1, ANSWER);
      const calls = {
        applied: () => writes.applied('a', 2, ANSWER),
        expire: () => writes.expire(1_000, 'deadline'),
        refuse: () => writes.refuse('noLeader', () => true),
        close: () => writes.close('closing'),
      };
      calls[later]();
      expect(client.of('a')).toEqual([{ type: 'applied', slot: 1, answer: ANSWER }]);
    },
  );

  test('a request is refused if too many are pending, and the others continue', () => {
    const client = new Client();
    const reached: string[] = [];
    const limits = { pendingRequests: 10, pendingBytes: 25 };
    const writes = new PendingWrites(limits, (limit) => reached.push(limit));
    for (const id of ['a', 'b', 'c']) writes.add(client.request(id));
    expect(reached).toEqual(['pendingBytes']);
    expect(client.of('c')).toEqual([{ type: 'notApplied', reason: 'overloaded' }]);
    writes.applied('a', 1, ANSWER);
    writes.add(client.request('d'));
    expect(client.of('d')).toEqual([]);
    expect(writes.size).toBe(2);
  });
});

describe('a request ends as `notApplied` only if it never left and never got a slot', () => {
  test('at its deadline it is `notApplied` if unsent, and `unknown` if sent', () => {
    const { client, writes } = started('sent', 'unsent');
    writes.take(attempt('log'));
    writes.expire(99, 'deadline');
    expect(writes.size).toBe(2);
    writes.expire(100, 'deadline');
    expect(client.of('sent')).toEqual([{ type: 'unknown', reason: 'deadline' }]);
    expect(client.of('unsent')).toEqual([{ type: 'notApplied', reason: 'deadline' }]);
  });

  test("a peer's command without a slot is refused, not forwarded again (M48)", () => {
    const client = new Client();
    const writes = new PendingWrites(LIMITS);
    writes.add(client.request('peer', { origin: 3 }));
    writes.add(client.request('own'));
    writes.refuse('noLeader', ({ origin }) => origin !== undefined);
    expect(client.of('peer')).toEqual([{ type: 'notApplied', reason: 'noLeader' }]);
    expect(writes.peek()?.id).toBe('own');
  });
});

describe('an attempt', () => {
  const stamp = { epoch: 2, ballot: { round: 5, leader: 2 } };

  test('stays pending until the state has applied a later ballot', () => {
    const { client, writes } = started('a');
    writes.take(attempt(2, stamp));
    writes.passed({ epoch: 1, ballot: { round: 9, leader: 1 } });
    writes.passed(stamp);
    expect(writes.peek()).toBeUndefined();
    writes.passed({ epoch: 2, ballot: { round: 5, leader: 3 } });
    expect(writes.peek()).toMatchObject({ id: 'a', sent: undefined });
    expect(writes.resubmitted).toBe(1);
    expect(client.of('a')).toEqual([]);
  });

  test('is superseded by a later epoch, whatever its ballot', () => {
    const { client, writes } = started('a');
    writes.take(attempt('log', stamp));
    writes.passed({ epoch: 3, ballot: { round: 0, leader: 0 } });
    writes.expire(100, 'noLeader');
    expect(client.of('a')).toEqual([{ type: 'notApplied', reason: 'noLeader' }]);
  });

  test('of a peer is not submitted again here, and gives way to the next one', () => {
    const client = new Client();
    const writes = new PendingWrites({ pendingRequests: 2, pendingBytes: 20 });
    for (const id of ['void', 'again']) writes.add(client.request(id, { origin: 3 }));
    writes.take(attempt('log', stamp));
    writes.take(attempt('log', stamp));
    const first = client.of('again');
    writes.add(client.request('again', { origin: 3 }));
    writes.passed({ ...stamp, epoch: 3 });
    expect([...first, ...client.of('void')]).toMatchObject([
      { reason: 'noLeader' },
      { reason: 'noLeader' },
    ]);
    expect(Array.from(writes.all, ({ id }) => id)).toEqual(['again']);
  });

  test('does not report a leader change when its own replica stops', () => {
    const { client, writes } = started('a');
    writes.take(attempt(2, stamp));
    writes.close('notReady');
    expect(client.of('a')).toEqual([{ type: 'unknown', reason: 'interrupted' }]);
  });
});

describe('the queue', () => {
  test('is in the order of arrival, without finished requests', () => {
    const { writes } = started('a', 'b', 'c');
    writes.applied('b', 1, ANSWER);
    const order: string[] = [];
    const to: ReplicaId = 2;
    for (let next = writes.peek(); next !== undefined; next = writes.peek()) {
      order.push(next.id);
      writes.take(attempt(to));
    }
    expect(order).toEqual(['a', 'c']);
  });

  test('drops finished requests even if it is never empty', () => {
    const client = new Client();
    const writes = new PendingWrites({ pendingRequests: 1e6, pendingBytes: 1e9 });
    let most = 0;
    writes.add(client.request('first'));
    for (let index = 0; index < 20_000; index += 1) {
      const request = client.request(String(index));
      writes.add(request);
      writes.take(attempt('log'));
      writes.applied(index === 0 ? 'first' : String(index - 1), index, ANSWER);
      most = Math.max(most, writes.queued);
    }
    expect(writes.size).toBe(1);
    expect(most).toBeLessThan(5_000);
  });
});
