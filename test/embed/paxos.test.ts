/** A driver that follows docs/guide/embedding.md, under lost messages, crashes and trimmed logs. */
import assert from 'node:assert/strict';
import { deserialize, serialize } from 'node:v8';
import { expect, test } from 'vitest';
import { type Input, type LogRecord, Paxos } from '../../src/embed/paxos.ts';

const MEMBERS = [1, 2, 3];
const FAULTY_STEPS = 3_000;
const CALM_STEPS = 2_000;

class Replica {
  records: LogRecord[] = [];
  /** The value of each applied slot; empty for a NOOP. */
  state: string[] = [];
  saved: string[] = [];
  floor = 0;
  core: Paxos;
  readonly self: number;

  constructor(self: number) {
    this.self = self;
    this.core = this.restart();
  }

  restart(): Paxos {
    const { floor, records, saved, self } = this;
    this.state = [...saved];
    const recovered = { records, appliedUpTo: saved.length, trimmedUpTo: floor };
    this.core = new Paxos({ self, members: MEMBERS, ...recovered });
    return this.core;
  }

  chosenFrom(from: number) {
    return this.state.slice(from - 1).flatMap((_, at) => {
      const last = this.records.findLast(
        (one) => one.type === 'accepted' && one.slot === from + at,
      );
      return last?.type === 'accepted' ? [last] : [];
    });
  }
}

test('the replicas agree, and go on when the faults end', () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= 30; seed += 1) runWorld(seed, seen);
  expect([...seen]).toEqual(expect.arrayContaining(['fetch', 'fetchSnapshot']));
  expect(seen).not.toContain('alarm');
});

function runWorld(seed: number, seen: Set<string>): void {
  let drawn = seed;
  const below = (limit: number) => (drawn = (drawn * 48_271) % 2_147_483_647) % limit;
  const replicas = MEMBERS.map((id) => new Replica(id));
  const replicaOf = (id: number) => replicas[id - 1] ?? assert.fail(`no replica ${id}`);
  const network: [number, Input][] = [];
  const chosen: string[] = [];
  let cutOff = 0;
  const run = (replica: Replica, input: Input): void => {
    const later: Input[] = [];
    for (const effect of replica.core.step(input)) {
      seen.add(effect.type);
      const peer = 'to' in effect ? replicaOf(effect.to) : replica;
      if (effect.type === 'write') replica.records.push(effect.record);
      if (effect.type === 'send') {
        const sent = {
          type: 'message',
          from: replica.self,
          message: deserialize(serialize(effect.message)),
        } as const;
        if (peer === replica) later.push(sent);
        else if (![peer.self, replica.self].includes(cutOff)) network.push([peer.self, sent]);
      }
      if (effect.type === 'chosen') {
        const value =
          effect.command.type === 'batch' ? Buffer.from(effect.command.bytes).toString() : '';
        if ((chosen[effect.slot - 1] ??= value) !== value)
          throw new Error(`seed ${seed}: two values`);
        replica.state.push(value);
        later.push({ type: 'applied', upTo: effect.slot });
      }
      if (effect.type === 'fetch') {
        const found =
          effect.from > peer.floor
            ? { proposals: peer.chosenFrom(effect.from) }
            : { proposals: undefined, floor: peer.floor };
        later.push({ type: 'fetched', from: peer.self, ...found });
      }
      if (effect.type === 'fetchSnapshot') {
        Object.assign(replica, { saved: [...peer.state], floor: peer.state.length });
        return void replica.restart();
      }
    }
    const { core } = replica;
    for (const next of later) if (replica.core === core) run(replica, next);
  };
  let beforeCalm = 0;
  for (let at = 0; at < FAULTY_STEPS + CALM_STEPS; at += 1) {
    const replica = replicaOf(1 + below(3));
    const isFaulty = at < FAULTY_STEPS;
    if (at % 500 === 0) cutOff = isFaulty ? below(4) : 0;
    if (at === FAULTY_STEPS) beforeCalm = chosen.length;
    for (const [to, input] of network.splice(below(network.length + 1))) {
      if (!isFaulty || below(10) > 0) run(replicaOf(to), input);
    }
    run(replica, { type: 'tick' });
    if (replica.core.canPropose && below(8) === 0)
      run(replica, { type: 'propose', bytes: Buffer.from(`${at}`) });
    if (isFaulty && below(300) === 0) replica.restart();
    if (below(100) > 0) continue;
    replica.saved = [...replica.state];
    replica.floor = Math.max(replica.floor, replica.saved.length - 8);
    replica.records = replica.records.filter(
      (one) => one.type === 'promised' || one.slot > replica.floor,
    );
    run(replica, { type: 'trimmed', upTo: replica.floor });
  }
  for (const { state } of replicas) {
    expect(state.length, `seed ${seed}`).toBeGreaterThan(beforeCalm);
    expect(state).toEqual(chosen.slice(0, state.length));
  }
}

test('a leader catches up if all its peers have trimmed the slots that it proposes again', () => {
  const withVote = { members: MEMBERS, records: [accepted] };
  const withSnapshot = { members: MEMBERS, records: [], appliedUpTo: 1, trimmedUpTo: 1 };
  const cores = new Map([1, 2].map((self) => [self, new Paxos({ self, ...withVote })]));
  const fetchers = new Set<number>();
  let leader = 0;
  for (let tick = 0; tick < 500; tick += 1) {
    const queue = MEMBERS.map((id): [number, Input] => [id, { type: 'tick' }]);
    for (const [at, input] of queue) {
      for (const effect of cores.get(at)?.step(input) ?? []) {
        if (effect.type === 'fetch') fetchers.add(at);
        if (effect.type === 'send')
          queue.push([effect.to, { type: 'message', from: at, message: effect.message }]);
        if (effect.type !== 'roleChanged' || effect.role !== 'leader' || leader !== 0) continue;
        // Right after its promise, the follower installs a snapshot of replica 3, which returns.
        leader = at;
        for (const self of MEMBERS)
          if (self !== leader) cores.set(self, new Paxos({ self, ...withSnapshot }));
      }
    }
  }
  expect([...fetchers]).toEqual([leader]);
});

test('mistakes of the driver are refused', () => {
  expect(() => new Paxos({ self: 4, members: MEMBERS })).toThrow('include self');
  const core = new Paxos({ self: 1, members: MEMBERS });
  expect(() => core.step({ type: 'propose', bytes: Buffer.of(1) })).toThrow('check canPropose');
  expect(() => core.step(JSON.parse('{"type":"stop"}'))).toThrow('one of tick');
});

const ballot = { round: 1, leader: 2 };
const command = { type: 'batch', timeMs: 0, bytes: Buffer.of(1) } as const;
const accepted = { type: 'accepted', epoch: 1, slot: 1, ballot, command } as const;
const throughJson = (value: unknown) => JSON.parse(JSON.stringify(value));

test.each([
  [{ record: [] }, 'unknown option "record"'],
  [{ records: [{ type: 'write', record: accepted }] }, 'one of promised, accepted'],
  [{ records: [accepted] }, 'JSON does not'],
  [{ records: [], appliedUpTo: '3' }, 'appliedUpTo must be a whole number'],
  [{ appliedUpTo: 3 }, 'needs records'],
  [{ members: undefined }, 'members must be an array'],
])('the options %j are refused', (options, why) => {
  expect(() => new Paxos(throughJson({ self: 1, members: MEMBERS, ...options }))).toThrow(why);
});

test.each([
  [{ type: 'message', from: '2', message: accepted }, 'from must be one of the numbers 1, 2, 3'],
  [{ type: 'message', from: 2, message: { type: 'send' } }, 'input.message must be'],
  [{ type: 'message', from: 2, message: { ...accepted, type: 'accept' } }, 'JSON does not'],
  [{ type: 'fetched', from: 2, records: [] }, 'unknown field "records"'],
  [{ type: 'propose', bytes: 'cat' }, 'bytes must be a Uint8Array'],
  [{ type: 'applied', slot: 1 }, 'upTo must be'],
  [{ type: 'applied', upTo: 1 }, 'not chosen'],
  [{ type: 'read' }, 'nonce must be'],
  [null, 'must be an object'],
])('the input %j is refused', (input, why) => {
  expect(() => new Paxos({ self: 1, members: MEMBERS }).step(throughJson(input))).toThrow(why);
});

test('a driver can report the progress of a slow fetch', () => {
  const core = new Paxos({ self: 1, members: MEMBERS });
  expect(core.step({ type: 'fetchProgress', from: 2 })).toEqual([]);
});
