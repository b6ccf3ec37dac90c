/**
 * Runs a workload against one replica in memory, without faults. Time is simulated: a pause of a
 * client advances the clock of the store and of the history at once, so that the test does not
 * wait. If durations matter to a test, time advances by itself instead, and a pause takes its full
 * length.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { createApiContext } from '../../../../../src/api/api-context.ts';
import { ReplicaClient } from '../../client.ts';
import { Recorder, RunClock } from '../../recorder.ts';
import type { Workload, WorkloadContext } from '../../workload.ts';
import { DEFAULT_HTTP_LIMITS } from '../../../../../src/http/limits.ts';
import { buildHttpServer } from '../../../../../src/http/server.ts';
import { Random } from '../../../simulator/random.ts';
import { MemoryReplica } from '../../../../http/memory-replica.ts';
import { type MemoryPortOptions, openMemoryPort } from './memory-port.ts';

const REPLICAS = 2;
const EVENTS = 240;
/** Time advances by this much when the run is over, so that all leases expire at once. */
const AFTERWARDS_MS = 10_000;
/**
 * Time runs faster by this factor while a workload finishes, since it may wait for leases to
 * expire.
 */
const LAST_SPEED = 100;
const TICK_MS = 10;

export interface MemoryRun {
  readonly replica: MemoryReplica;
  readonly context: WorkloadContext;
  readonly recorder: Recorder;
  readonly url: string;
  /** Prepares the workload, runs it until this many events are recorded, and finishes it. */
  run(workload: Workload, events?: number): Promise<void>;
}

/**
 * `speed`: time advances by itself, faster than the host's clock by this factor. Without it, pauses
 * advance time. `port`: the clients also use the etcd port.
 */
export async function memoryRun(
  sabotage: readonly string[] = [],
  speed?: number,
  port?: MemoryPortOptions,
): Promise<MemoryRun> {
  const closing: (() => Promise<unknown>)[] = [];
  onTestFinished(async () => {
    for (const close of closing.toReversed()) await close();
  });
  const replica = await MemoryReplica.open();
  const common = {
    replica,
    limits: DEFAULT_HTTP_LIMITS,
    clock: { nowMs: () => performance.now() },
  };
  const api = createApiContext(common);
  const server = buildHttpServer({
    logLevel: { get: () => 'silent', set: () => {} },
    ...common,
    api,
    bootNonce: 'b007',
    version: '0.10.0',
    peerRefusals: () => ({}),
  });
  closing.push(() => server.close());
  const url = `http://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`;
  const clients = Array.from({ length: REPLICAS }, (_, at) => new ReplicaClient(at + 1, url));
  closing.push(() => Promise.all(clients.map((client) => client.close())));
  const etcd = port === undefined ? undefined : await openMemoryPort(replica, api, port);
  closing.push(async () => etcd?.close());
  const directory = mkdtempSync(join(tmpdir(), 'synod-workload-'));
  const recorder = new Recorder(new RunClock(() => replica.timeMs), join(directory, 'history'));
  closing.push(async () => {
    await recorder.close();
    rmSync(directory, { recursive: true });
  });
  let mostEvents = EVENTS;
  let wasOver = false;
  const passTime = (ms: number): void => {
    replica.timeMs += Math.round(ms);
    replica.log.expire();
  };
  const isOver = (): boolean => {
    const isNow = recorder.events.length >= mostEvents;
    if (isNow && !wasOver) passTime(AFTERWARDS_MS);
    wasOver = isNow;
    return isNow;
  };
  const pauses = new Set<{ readonly untilMs: number; readonly end: () => void }>();
  const endPauses = (): void => {
    for (const pause of pauses) {
      if (pause.untilMs > replica.timeMs && !wasOver) continue;
      pauses.delete(pause);
      pause.end();
    }
  };
  /**
   * Advances time by fixed steps, so that a busy host only slows it down. Returns a function that
   * stops it.
   */
  const letTimePass = (times: number): (() => void) => {
    const passing = setInterval(() => {
      passTime(TICK_MS * times);
      endPauses();
    }, TICK_MS);
    return () => clearInterval(passing);
  };
  const context: WorkloadContext = {
    clients: () => clients,
    etcd,
    recorder,
    random: new Random(1),
    isOver,
    pause: (ms) => {
      if (speed !== undefined && !isOver()) {
        return new Promise((end) => pauses.add({ untilMs: replica.timeMs + ms, end }));
      }
      passTime(ms);
      return new Promise((resolve) => setImmediate(resolve));
    },
    replicas: REPLICAS,
    sabotage: new Set(sabotage),
  };
  return {
    replica,
    context,
    recorder,
    url,
    run: async (workload, events = EVENTS) => {
      await workload.prepare?.(context);
      mostEvents = recorder.events.length + events;
      await during(letTimePass(speed ?? 0), () => workload.run(context));
      await during(letTimePass(LAST_SPEED), () => workload.finish?.(context));
    },
  };
}

async function during(stop: () => void, work: () => Promise<void> | undefined): Promise<void> {
  try {
    await work();
  } finally {
    stop();
  }
}
