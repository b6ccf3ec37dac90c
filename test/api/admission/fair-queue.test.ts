import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { assert, expect, onTestFinished, test, vi } from 'vitest';
import { FairQueue } from '../../../src/api/admission/fair-queue.ts';

const PLACES = 4;
const CONNECTIONS = [{}, {}, {}, {}];

interface Job {
  readonly from: number;
  readonly places: number;
  state: 'waiting' | 'running' | 'ended';
  isWanted: boolean;
  /** The connections that have started a job while this one was the first of its own. */
  readonly passedBy: number[];
}

/** Drives a queue, and checks each of its decisions against a plain list of jobs. */
class Model {
  nowMs = 0;
  waited = 0;
  readonly queue = new FairQueue({
    places: PLACES,
    sliceMs: 5,
    clock: { nowMs: () => this.nowMs },
  });
  readonly #jobs: Job[] = [];

  get isFull(): boolean {
    return this.all('running').reduce((sum, { places }) => sum + places, 0) >= PLACES;
  }

  all(state: Job['state']): Job[] {
    return this.#jobs.filter((job) => job.state === state);
  }

  add(from: number, places: number, endsAtOnce: boolean): void {
    const job: Job = { from, places, state: 'waiting', isWanted: true, passedBy: [] };
    const mayEnter = !this.isFull && this.all('waiting').length === 0;
    this.#jobs.push(job);
    assert.deepEqual(this.queue.tryEnter(places), mayEnter);
    if (mayEnter) return this.#start(job, endsAtOnce);
    this.waited += 1;
    this.queue.wait(CONNECTIONS[from] ?? {}, {
      places,
      isWanted: () => job.isWanted,
      start: () => this.#start(job, endsAtOnce),
      drop: () => {
        assert.deepEqual([job.state, job.isWanted], ['waiting', false]);
        job.state = 'ended';
      },
    });
  }

  end(job: Job): void {
    job.state = 'ended';
    this.queue.leave(job.places);
  }

  rest(): void {
    vi.advanceTimersByTime(100);
    const waiting = this.all('waiting');
    assert.deepEqual(
      waiting.every(({ isWanted }) => isWanted && this.isFull),
      true,
    );
    assert.deepEqual(this.queue.waiting, waiting.length);
  }

  #start(job: Job, endsAtOnce: boolean): void {
    const firsts = CONNECTIONS.map((_, at) => this.all('waiting').find(({ from }) => from === at));
    assert.deepEqual([firsts[job.from] === job, job.isWanted, this.isFull], [true, true, false]);
    assert.deepEqual(
      firsts.some((first) => first?.passedBy.includes(job.from)),
      false,
    );
    for (const first of firsts) first?.passedBy.push(job.from);
    job.state = 'running';
    this.nowMs += 2;
    if (endsAtOnce) this.end(job);
  }
}

const STEP = fc.record({
  type: fc.constantFrom('add', 'add', 'add', 'addInstant', 'end', 'end', 'cancel', 'turn', 'rest'),
  at: fc.nat(CONNECTIONS.length - 1),
  places: fc.constantFrom(1, 1, 1, 2, 6),
});

test('every job starts in its turn or is dropped, within the capacity, and no place stays idle', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let waited = 0;
  const property = fc.property(fc.array(STEP, { maxLength: 120, size: 'max' }), (steps) => {
    vi.clearAllTimers();
    const model = new Model();
    for (const { at, places, type } of steps) {
      const [running, waiting] = [model.all('running')[at], model.all('waiting')[at]];
      if (type.startsWith('add')) model.add(at, places, type === 'addInstant');
      else if (type === 'end' && running !== undefined) model.end(running);
      else if (type === 'cancel' && waiting !== undefined) waiting.isWanted = false;
      else if (type === 'turn') vi.advanceTimersToNextTimer();
      else if (type === 'rest') model.rest();
    }
    do {
      for (const job of model.all('running')) model.end(job);
      model.rest();
    } while (model.all('running').length > 0);
    model.rest();
    expect([model.queue.waiting, vi.getTimerCount()]).toEqual([0, 0]);
    waited += model.waited;
  });
  fc.assert(property, { numRuns: 200 });
  expect(waited).toBeGreaterThan(1000);
});

test('steps beyond the share of a turn wait: connections take turns, each in its order', async () => {
  let nowMs = 0;
  const intake = new FairQueue({ clock: { nowMs: () => nowMs } });
  const [flood, other] = [{}, {}];
  let ran: string[] = [];
  const run = (connection: object, name: string): void =>
    intake.run(connection, () => {
      nowMs += 5;
      ran.push(name);
    });
  for (const n of [1, 2, 3, 4, 5, 6]) run(flood, `flood ${n}`);
  run(other, 'other');
  const turns: string[][] = [];
  for (let turn = 0; turn < 6; turn += 1) {
    if (ran.length > 0) turns.push(ran);
    ran = [];
    await nextTurn();
  }
  expect(turns).toEqual([
    ['flood 1', 'flood 2'],
    ['flood 3', 'other'],
    ['flood 4', 'flood 5'],
    ['flood 6'],
  ]);
  run(flood, 'at once');
  expect(ran).toEqual(['at once']);
});
