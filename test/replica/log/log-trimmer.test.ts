/** Where a log is cut: outside of its margins, or above a damaged record. */
import { beforeEach, describe, expect, test } from 'vitest';
import type { CapacityLevel } from '../../../src/paxos/messages.ts';
import type { ReplicaEvent } from '../../../src/replica/ports.ts';
import { LogTrimmer } from '../../../src/replica/log/log-trimmer.ts';
import type { TrimRequest } from '../../../src/storage/log/trim-floor-keeper.ts';
import { type FloorFound, NO_FLOOR, type TrimFloor } from '../../../src/storage/log/trim-floor.ts';
import { LoopBench } from '../loop-bench.ts';

const MARGINS = { slots: 100, bytes: 1e9, ageMs: 1e9, chainBytes: 1e6, heldBytes: 1e6 };

class Log {
  floor = 0;
  readonly requests: TrimRequest[] = [];
  readonly trimmed: TrimFloor[] = [];
  found: FloorFound | undefined;

  findFloor(request: TrimRequest, done: FloorFound): void {
    this.requests.push(request);
    this.found = done;
  }

  trim(floor: TrimFloor): void {
    this.trimmed.push(floor);
  }
}

const IDLE_MS = 100;

let log: Log;
let disk: { level: CapacityLevel };
let events: ReplicaEvent[];

beforeEach(() => {
  log = new Log();
  disk = { level: 'ok' };
  events = [];
});

function trimmerOf(damagedUpTo = 0, isDiskShort = false, bench = new LoopBench()): LogTrimmer {
  return new LogTrimmer({
    loop: bench.loop,
    log,
    store: { durablyApplied: 0, base: 0 },
    limits: { trimMs: 10, logMargins: MARGINS, snapshots: { idleMs: IDLE_MS } },
    diskSpace: disk,
    spaceRecovery: { isDiskShort },
    recovered: { damagedUpTo },
    observe: (event) => events.push(event),
  });
}

describe('the trimmer', () => {
  test('keeps a quarter of the log, and the whole chain, on a disk that is short of space', () => {
    trimmerOf(0, true).tick(0);
    expect(log.requests[0]?.margins).toEqual({ ...MARGINS, bytes: Math.ceil(MARGINS.bytes / 4) });
  });

  test('respects the margins, and has one search in progress at a time', () => {
    const trimmer = trimmerOf();
    trimmer.tick(0);
    trimmer.tick(20);
    expect(log.requests).toEqual([{ margins: MARGINS, heldFrom: Infinity, upTo: 0, base: 0 }]);
    log.found?.(undefined);
    trimmer.tick(25);
    expect(log.requests).toHaveLength(2);
    trimmer.tick(30);
    expect(events).toEqual([]);
  });

  test('searches for the next floor only after the log has taken the last one', () => {
    const bench = new LoopBench();
    const trimmer = trimmerOf(0, false, bench);
    trimmer.tick(0);
    log.found?.(undefined, NO_FLOOR);
    trimmer.tick(20);
    expect([log.requests.length, log.trimmed]).toEqual([1, []]);
    bench.turn();
    trimmer.tick(40);
    expect([log.requests.length, log.trimmed]).toEqual([2, [NO_FLOOR]]);
  });

  test('ignores the margins until a damaged record is cut off', () => {
    const trimmer = trimmerOf();
    trimmer.cutDamaged(7);
    trimmer.cutDamaged(5);
    expect(events).toEqual([{ type: 'cutDamaged', slot: 7 }]);
    trimmer.tick(0);
    const nothing = { slots: 0, bytes: 0, ageMs: 0, chainBytes: 0, heldBytes: 0 };
    expect(log.requests.at(-1)?.margins).toEqual(nothing);
    log.found?.(undefined);
    log.floor = 7;
    trimmer.tick(10);
    expect(log.requests.at(-1)?.margins).toEqual(MARGINS);
  });

  test('keeps the log for a peer that fetches the state, while the disk has room', () => {
    const trimmer = trimmerOf();
    trimmer.hold(1, 40, 0);
    trimmer.tick(0);
    expect(log.requests.at(-1)).toMatchObject({ margins: MARGINS, heldFrom: 40 });
    expect(events).toEqual([{ type: 'logHeld', slot: 40 }]);
    log.found?.(undefined);
    disk.level = 'low';
    trimmer.tick(10);
    expect(log.requests.at(-1)?.heldFrom).toBe(Infinity);
    expect(events.at(-1)).toEqual({ type: 'logLetGo' });
    log.found?.(undefined);
    disk.level = 'ok';
    trimmer.tick(20);
    expect(log.requests.at(-1)?.heldFrom).toBe(40);
    log.found?.(undefined);
    trimmer.tick(IDLE_MS);
    expect(log.requests.at(-1)?.heldFrom).toBe(Infinity);
    expect(events).toHaveLength(4);
  });

  test('cuts off records that were damaged at the start', () => {
    trimmerOf(3);
    expect(events).toEqual([{ type: 'cutDamaged', slot: 3 }]);
  });
});
