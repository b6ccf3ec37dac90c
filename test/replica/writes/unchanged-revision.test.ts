/** A repeatable write that changes no key makes no revision, but its answer is still remembered. */
import { assert, describe, expect, test } from 'vitest';
import { encodeAnswer } from '../../../src/kv/answer-codec.ts';
import type { CommandAnswer } from '../../../src/kv/answer.ts';
import type { Operation } from '../../../src/kv/operation.ts';
import {
  MAX_DEFERRED_ANSWER_BYTES,
  MAX_DEFERRED_ANSWERS,
} from '../../../src/kv/deferred-writes.ts';
import type { WriteOutcome } from '../../../src/replica/outcomes.ts';
import { CalmWorld, Pending, put } from '../calm-world.ts';

const REMOVE: Operation = { type: 'delete', key: 'absent', prev: false };

function ask(world: CalmWorld, key: string, operation: Operation): Pending<WriteOutcome> {
  const pending = new Pending<WriteOutcome>();
  const idempotency = { key, hash: new Uint8Array(32) };
  const options = { deadlineMs: 2_000, idempotency };
  world.host(world.leader).write(operation, options, (outcome) => pending.settle(outcome));
  return pending;
}

function answer(world: CalmWorld, key: string, operation: Operation): CommandAnswer {
  const [outcome] = world.answered(ask(world, key, operation));
  if (outcome?.type !== 'applied') throw new Error(`${key}: ${outcome?.type}`);
  return outcome.answer;
}

function revisions(world: CalmWorld): number[] {
  return world.replicas.map(({ host }) => host?.revision ?? -1);
}

describe('a command that changes no key', () => {
  test('a delete that finds nothing makes no revision, and gets the same answer when repeated', () => {
    const world = new CalmWorld(3).start();
    expect(answer(world, 'a', REMOVE)).toEqual({ type: 'absent', revision: 0 });
    expect(world.host(world.leader).revision).toBe(0);
    const [outcome] = world.answered(world.write(world.leader, put('absent')));
    expect(outcome).toMatchObject({ answer: { revision: 1 } });
    expect(answer(world, 'a', REMOVE)).toMatchObject({ type: 'replayed', revision: 1 });
    world.until(() => new Set(revisions(world)).size === 1, 'a common state');
  });

  test('a remembered answer survives a crash of all replicas and a change of leader', () => {
    const world = new CalmWorld(3, { flushMs: 10 }).start();
    expect(answer(world, 'a', REMOVE)).toMatchObject({ type: 'absent' });
    world.runMs(500);
    for (const replica of world.replicas) replica.crash();
    for (const replica of world.replicas) replica.start();
    world.until(
      () => world.replicas.some(({ host }) => host?.status().role === 'leader'),
      'leader',
    );
    expect(answer(world, 'a', REMOVE)).toMatchObject({ type: 'replayed', revision: 0 });
    world.until(() => new Set(hashes(world)).size === 1, 'a common hash');
  });

  test('a remembered answer is part of the state that a peer sends', () => {
    const logMargins = { slots: 3, bytes: 1e9, ageMs: 1e9, chainBytes: 0, heldBytes: 0 };
    const world = new CalmWorld(3, { trimMs: 10, flushMs: 10, logMargins }).start();
    const away = world.replica(world.followers[0] ?? 0);
    const { appliedUpTo } = world.host(away.id).status();
    away.crash();
    for (let at = 0; at < 20; at += 1) world.answered(world.write(world.leader, put(`k${at}`)));
    for (const key of ['a', 'b']) answer(world, key, REMOVE);
    world.until(() => world.host(world.leader).status().floor > appliedUpTo + 1, 'a trimmed log');
    world.runMs(100);
    away.start();
    world.until(() => (away.host?.replica?.store.base ?? 0) > 0, 'the state of a peer', 20_000);
    expect(away.host?.replica?.store.waiting.answers).toBe(2);
    world.until(() => new Set(hashes(world)).size === 1, 'a common hash');
    world.answered(world.write(world.leader, put('next')));
    world.until(() => new Set(hashes(world)).size === 1, 'a common hash');
    expect(answer(world, 'b', REMOVE)).toMatchObject({ type: 'replayed', revision: 21 });
  });

  test.each([0, 1])('an answer of %i bytes above the limit makes as many revisions', (above) => {
    const world = new CalmWorld(1).start();
    const read: Operation = {
      type: 'transaction',
      guards: [],
      whenMet: [{ type: 'get', key: 'a' }],
    };
    const answerBytes = (valueBytes: number): number => {
      world.answered(world.write(1, put('a', 'x'.repeat(valueBytes))));
      const found = answer(world, `${valueBytes}`, read);
      assert(found.type === 'transaction');
      return encodeAnswer(found).length;
    };
    const bytes = MAX_DEFERRED_ANSWER_BYTES + above;
    expect(answerBytes(500 + bytes - answerBytes(500))).toBe(bytes);
    expect(world.host(1).revision).toBe(2 + above);
  });

  test('after enough such answers, one revision stores them all', () => {
    const world = new CalmWorld(1).start();
    for (let at = 0; at < MAX_DEFERRED_ANSWERS; at += 1) answer(world, `k${at}`, REMOVE);
    expect(world.host(1).revision).toBe(0);
    answer(world, 'one more', REMOVE);
    expect(world.host(1).revision).toBe(1);
    expect(answer(world, 'k0', REMOVE)).toMatchObject({ type: 'replayed' });
  });
});

function hashes(world: CalmWorld): (string | undefined)[] {
  return world.replicas.map(({ host }) => host?.replica?.store.hash);
}
