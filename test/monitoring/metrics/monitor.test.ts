/** What an operator is told about a slow replica, on a clock that the test moves. */
import { describe, expect, test } from 'vitest';
import { Monitor } from '../../../src/monitoring/metrics/monitor.ts';
import { slowWarning } from '../../../src/monitoring/metrics/slow-warnings.ts';
import { type RoleCause, roleCause } from '../../../src/paxos/leadership/role-causes.ts';
import { CalmWorld } from '../../replica/calm-world.ts';
import { samplesIn } from '../../support/prometheus.ts';

const TICK_MS = 10;
const world = new CalmWorld(3).start();

/** A monitor with two timers, as a follower that has found its first leader, replica 2. */
class Bench {
  nowMs = 0;
  readonly lines: Record<string, unknown>[] = [];
  readonly monitor: Monitor;
  isFetchingSnapshot = false;
  #idleMs = 0;
  readonly #timers: (() => void)[] = [];
  readonly #stops: (() => void)[] = [];

  constructor() {
    const write = (fields: object, text: string) => void this.lines.push({ ...fields, text });
    this.monitor = new Monitor({
      self: 1,
      clock: { nowMs: () => this.nowMs },
      scheduler: {
        defer: (run) => run(),
        every: (_, run) => {
          this.#timers.push(run);
          return () => void this.#timers.splice(this.#timers.indexOf(run), 1);
        },
      },
      idleMs: () => this.#idleMs,
      logger: { info: write, warn: write },
      core: () => {
        const core = world.host(world.followers[0] ?? 0).replica?.core;
        if (core === undefined || !this.isFetchingSnapshot) return core;
        const fetching = { from: 2, what: 'snapshot', fromLeader: true, ticks: 0 } as const;
        return { ...core, catchUp: { ...core.catchUp, fetching } };
      },
    });
    this.replaceTimers();
    this.role(1, 2, 'leader_heard');
    this.run(5_000);
  }

  /** As when the replica changes its pace. */
  replaceTimers(): void {
    for (const stop of this.#stops.splice(0)) stop();
    for (const _ of [1, 2])
      this.#stops.push(this.monitor.scheduler.every(TICK_MS, () => undefined));
  }

  /** The timers fire in time. */
  run(ms: number, { isBusy = false } = {}): void {
    for (let left = ms; left > 0; left -= TICK_MS) {
      this.nowMs += TICK_MS;
      if (!isBusy) this.#idleMs += TICK_MS;
      for (const fire of this.#timers) fire();
    }
  }

  /** The process is not scheduled. */
  stall(ms: number): void {
    this.nowMs += ms;
    this.#idleMs += ms;
  }

  sync(during: () => void): void {
    this.monitor.syncBegan(this.nowMs);
    during();
    this.monitor.syncEnded();
  }

  request(during: () => void, { isWrite = true } = {}): void {
    const fromMs = this.nowMs;
    during();
    if (isWrite) this.monitor.waited(fromMs);
    this.monitor.metrics.timeRequest({ port: 'client', kind: 'put', fromMs, toMs: this.nowMs });
  }

  role(round: number, leader: number | undefined, code: RoleCause['code']): void {
    const reasonCode = roleCause(code);
    const ballot = { round, leader: leader ?? 2 };
    this.monitor.observe({
      type: 'role',
      role: 'follower',
      ballot,
      leader,
      why: reasonCode.text,
      reasonCode,
    });
  }

  linesOf(start: string): readonly Record<string, unknown>[] {
    return this.lines.filter(({ text }) => String(text).startsWith(start));
  }

  async metric(name: string): Promise<number | undefined> {
    return samplesIn(await this.monitor.metrics.text()).get(name);
  }
}

test('a stall counts although its timers are replaced before they fire', () => {
  const bench = new Bench();
  bench.stall(3_500);
  bench.replaceTimers();
  bench.run(2_000);
  expect(bench.monitor.warnings).toEqual([slowWarning('processor', 1)]);
});

describe('a slow request', () => {
  test.each<[string, string, (bench: Bench) => void]>([
    ['disk', 'a sync takes long', (bench) => bench.sync(() => bench.run(600))],
    [
      'disk',
      'a sync hangs',
      (bench) => {
        bench.monitor.syncBegan(bench.nowMs);
        bench.run(600);
      },
    ],
    [
      'catchUp',
      'a snapshot keeps it busy',
      (bench) => {
        bench.isFetchingSnapshot = true;
        bench.run(600, { isBusy: true });
      },
    ],
    ['processor', 'the process stalls in a sync', (bench) => bench.sync(() => bench.stall(600))],
    ['processor', 'many short turns keep it busy', (bench) => bench.run(600, { isBusy: true })],
    [
      'noLeader',
      'no leader is found',
      (bench) => {
        bench.role(1, undefined, 'leader_disconnected');
        bench.run(600);
      },
    ],
    [
      'noLeader',
      'a frozen leader is replaced',
      (bench) => {
        bench.run(580);
        bench.role(1, undefined, 'leader_silent');
        bench.run(20);
        bench.role(2, 3, 'leader_heard');
      },
    ],
    [
      'peer',
      'its own syncs are quick, though there is always one',
      (bench) => {
        for (let syncs = 0; syncs < 30; syncs += 1) bench.sync(() => bench.run(20));
      },
    ],
    [
      'peer',
      'the process stalls now and then while it waits',
      (bench) => {
        for (let stalls = 0; stalls < 6; stalls += 1) {
          bench.stall(40);
          bench.run(60);
        }
      },
    ],
  ])('has the cause %s if %s', (cause, _, during) => {
    const bench = new Bench();
    bench.request(() => during(bench));
    expect(bench.linesOf('slow request')).toMatchObject([{ cause, kind: 'put', tookMs: 600 }]);
  });

  test('is not blamed on what was over before it began', () => {
    const bench = new Bench();
    bench.sync(() => bench.run(900));
    bench.stall(900);
    bench.run(100);
    bench.request(() => bench.run(600), { isWrite: false });
    expect(bench.linesOf('slow request')).toMatchObject([{ cause: 'request', diskMs: 0 }]);
  });

  test('is logged ten times a minute, and the rest is counted even if no more follow', () => {
    const bench = new Bench();
    bench.request(() => bench.run(490));
    for (let count = 0; count < 25; count += 1) bench.request(() => bench.run(500));
    expect(bench.lines).toHaveLength(10);
    bench.run(60_000);
    expect(bench.lines.slice(10)).toEqual([
      { leftOut: 15, text: 'slow requests not logged in the last minute: 15' },
    ]);
    for (let count = 0; count < 11; count += 1) bench.request(() => bench.run(500));
    bench.monitor.close();
    expect(bench.lines.slice(20)).toMatchObject([{ cause: 'peer' }, { leftOut: 1 }]);
  });
});

test('a slow sync says whether the disk was slow, or the process late to see its end', async () => {
  const bench = new Bench();
  bench.sync(() => bench.run(240));
  bench.sync(() => bench.run(300));
  bench.sync(() => bench.stall(400));
  expect(bench.lines).toMatchObject([
    { cause: 'disk', tookMs: 300 },
    { cause: 'processor', tookMs: 400 },
  ]);
  expect(await bench.metric('synod_log_sync_seconds_sum')).toBeCloseTo(0.94);
});

test('a stall counts once, however many timers it delays', async () => {
  const bench = new Bench();
  bench.stall(700);
  bench.run(100);
  expect(await bench.metric('synod_event_loop_delay_seconds_sum')).toBeCloseTo(0.7);
});

test.each([
  ['disk', (bench: Bench) => bench.sync(() => bench.run(200))],
  ['processor', (bench: Bench) => bench.sync(() => bench.stall(200))],
] as const)('a %s that stays slow causes one warning, until that is over', (resource, trouble) => {
  const bench = new Bench();
  const suffer = (times: number): void => {
    for (let count = 0; count < times; count += 1) {
      trouble(bench);
      bench.run(800);
    }
  };
  suffer(10);
  expect(bench.monitor.warnings).toEqual([]);
  suffer(60);
  expect(bench.monitor.warnings).toEqual([slowWarning(resource, 1)]);
  bench.run(30_000);
  expect(bench.monitor.warnings).toEqual([]);
  expect(bench.lines.map(({ text }) => text)).toEqual([
    slowWarning(resource, 1).text,
    `resolved: the ${resource} is fast enough again`,
  ]);
});

test('elections are counted and logged with their cause; a leader that is heard again is none', async () => {
  const bench = new Bench();
  bench.role(1, undefined, 'leader_silent');
  bench.role(1, 2, 'leader_heard');
  bench.stall(400);
  bench.run(10);
  bench.role(1, undefined, 'leader_silent');
  bench.run(50);
  bench.role(2, 3, 'leader_heard');
  bench.run(5_000);
  const succeeds = { round: 2, leader: 3 };
  const ballot = { round: 3, leader: 2 };
  bench.monitor.hear(2, { type: 'prepare', epoch: 1, ballot, from: 1, succeeds });
  bench.role(3, undefined, 'leader_heard');
  bench.role(3, 2, 'leader_heard');
  bench.monitor.observe({ type: 'epoch', epoch: 2, from: 9, isRemoved: false });
  bench.role(3, 2, 'leader_heard');
  expect(bench.lines.map(({ text }) => text)).toEqual([
    'election: replica 3 leads in ballot 2.3 after replica 2: the leader is silent; this process stalled for 400 ms',
    'election: replica 2 leads in ballot 3.2 after replica 3: the leader handed over',
    'election: replica 2 leads in ballot 3.2 after replica 2: epoch 2 began',
  ]);
  expect(await bench.metric('synod_elections_total')).toBe(3);
});

test('a successor that campaigns, and still knows the old leader, has not been elected yet', () => {
  const bench = new Bench();
  const ballot = { round: 2, leader: 1 };
  const old = { round: 1, leader: 2 };
  bench.monitor.hear(2, { type: 'takeOver', epoch: 1, ballot: old, chosenUpTo: 1 });
  bench.monitor.observe({
    type: 'role',
    role: 'candidate',
    ballot,
    leader: 2,
    why: 'campaigns',
    reasonCode: roleCause('campaign_started'),
  });
  bench.run(20);
  bench.monitor.observe({
    type: 'role',
    role: 'leader',
    ballot,
    leader: 1,
    why: 'a quorum promised',
    reasonCode: roleCause('campaign_won'),
  });
  expect(bench.lines).toMatchObject([
    { leader: 1, before: 2, cause: 'the leader handed over', leaderlessMs: 20 },
  ]);
});
