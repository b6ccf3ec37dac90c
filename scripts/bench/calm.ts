/** What plain clients notice when the leader changes, and when the machine is busy. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { BUSY_LOOPS, whileBusy } from './busy-machine.ts';
import { startEtcd } from './etcd.ts';
import { type Fault, heal, settle, strike } from './failover.ts';
import { median } from './latency.ts';
import { table } from './markdown.ts';
import type { BenchOptions, CalmPart } from './options.ts';
import {
  type Fates,
  grpcWriter,
  httpWriter,
  longestPauseMs,
  PlainWrites,
  type Writer,
  type Written,
} from './plain-writes.ts';
import { comeToRest } from './rounds.ts';
import { expectOwnGroups, IN_OWN_GROUP } from './scheduling-groups.ts';
import { startSynod } from './synod.ts';
import type { System, SystemReplica } from './system.ts';
import { warmUp } from './warm-up.ts';

type Program = 'synod' | 'etcd';

export interface CalmResult extends Fates {
  readonly program: Program;
  readonly part: CalmPart;
  /** Of the clients that count: those of a leader that was struck do not. */
  readonly writes: number;
  readonly largeWrites: number;
  /** How often each error came. */
  readonly errors: Readonly<Record<string, number>>;
  readonly elections: number;
  /** The longest of each fault, or of the round on a busy machine. */
  readonly pausesMs: readonly number[];
}

/** A new cluster, and the writes to it. */
interface Subject {
  readonly system: System;
  readonly writes: PlainWrites;
  /** Opens a connection to each port of each replica. */
  readonly connect: () => readonly Writer[];
}

interface Observed {
  readonly counted: readonly Written[];
  readonly pausesMs: readonly number[];
}

/** A planned change pauses writes for less time than a large value takes, so it gets none. */
const PARTS: Readonly<Record<CalmPart, { label: string; fault?: Fault; largeEveryMs: number }>> = {
  killed: { label: 'leader killed', fault: 'killed', largeEveryMs: 200 },
  frozen: { label: 'leader frozen', fault: 'stopped', largeEveryMs: 200 },
  cut: { label: 'leader cut off', fault: 'cut off', largeEveryMs: 200 },
  stop: { label: 'leader stopped gracefully', fault: 'ended', largeEveryMs: Infinity },
  transfer: { label: 'leadership transferred', fault: 'transferred', largeEveryMs: Infinity },
  busy: { label: `beside ${BUSY_LOOPS} busy loops`, largeEveryMs: 500 },
  grouped: { label: `beside ${BUSY_LOOPS} busy loops, in own groups`, largeEveryMs: 500 },
};
/** Each of these faults restarts a replica, which undoes its warm-up. */
const RESTARTING: ReadonlySet<CalmPart> = new Set(['killed', 'stop']);

const BUSY_CLIENTS = 12;
const WRITE_EVERY_MS = 2;
/** The fault comes between this time and twice that, so at any moment between two heartbeats. */
const BEFORE_FAULT_MS = 100;
/**
 * A rolling restart lets each replica serve for a while before it stops the next. Until then the
 * machine is not calm: the process that has just started is still compiling its code.
 */
const BETWEEN_STOPS_MS = 3_000;
const ASK_EVERY_MS = 25;
/** Between two faults: a slow write does not make a cluster unhealthy. */
const SETTLING_WRITE_MS = 2_000;
const RECOVERY_LIMIT_MS = 30_000;

export async function measureCalm(
  programs: readonly Program[],
  directory: string,
  options: BenchOptions,
): Promise<readonly CalmResult[]> {
  const results: CalmResult[] = [];
  for (const part of options.calmParts) {
    const { fault } = PARTS[part];
    const observe = (subject: Subject): Promise<Observed> =>
      fault === undefined
        ? observeBusy(subject, directory, options.busySeconds ?? options.seconds)
        : observeFaults(subject, fault, options.failovers);
    for (let round = 0; round < (fault === undefined ? options.rounds : 1); round += 1) {
      for (const program of round % 2 === 0 ? programs : programs.toReversed()) {
        const folder = join(directory, `calm-${program}-${part}-${round + 1}`);
        const startedAtMs = performance.now();
        const result = await measure({ program, part, folder }, options, observe);
        const seconds = text((performance.now() - startedAtMs) / 1_000);
        console.log(`${rowOf(result).join(' | ')} (measured in ${seconds} s)`);
        for (const cause of causesOf(result)) console.log(cause);
        results.push(result);
        // With --directory, the logs of a surprise stay.
        if (isClean(result) || program === 'etcd') rmSync(folder, { recursive: true, force: true });
      }
    }
  }
  return results;
}

async function measure(
  { folder, part, program }: { program: Program; part: CalmPart; folder: string },
  options: BenchOptions,
  observe: (subject: Subject) => Promise<Observed>,
): Promise<CalmResult> {
  const system = await start(program, options.replicas, folder, part);
  try {
    if (part === 'grouped') expectOwnGroups(system.replicas().map(({ child }) => child.pid));
    const writes = new PlainWrites(PARTS[part].largeEveryMs);
    const connect = (): readonly Writer[] => [
      ...system.replicas().map(({ etcdUrl, id }) => grpcWriter(id, etcdUrl)),
      ...(program === 'synod' ? system.replicas() : []).map(({ clientUrl, id }) =>
        httpWriter(id, clientUrl),
      ),
    ];
    await settle(system, SETTLING_WRITE_MS);
    if (!RESTARTING.has(part)) await warmUpThrough(connect(), system, options.warmUp);
    const firstTerm = await termOf(system);
    const { counted, pausesMs } = await observe({ system, writes, connect });
    await settle(system, SETTLING_WRITE_MS);
    const errors: Record<string, number> = {};
    for (const { error } of counted)
      if (error !== undefined) errors[error] = (errors[error] ?? 0) + 1;
    return {
      program,
      part,
      writes: counted.length,
      largeWrites: counted.filter(({ isLarge }) => isLarge).length,
      errors,
      pausesMs,
      elections: (await termOf(system)) - firstTerm,
      ...(await writes.fates((await system.leader()).etcdUrl)),
    };
  } finally {
    // Nothing is needed of it any more, and a graceful end takes seconds.
    for (const { child } of system.replicas()) child.signal('SIGKILL');
    await system.stop();
  }
}

/** The puts use the ports that the measured writes will use. */
async function warmUpThrough(
  writers: readonly Writer[],
  system: System,
  writes: number,
): Promise<void> {
  await warmUp(system, writes, async (n, key, value) =>
    writers[n % writers.length]?.put(key, value, AbortSignal.timeout(RECOVERY_LIMIT_MS)),
  );
  await Promise.all(writers.map((writer) => writer.close()));
  await comeToRest(system);
}

function start(
  program: Program,
  replicas: number,
  directory: string,
  part: CalmPart,
): Promise<System> {
  const hasLinks = part === 'cut';
  const prefix = part === 'grouped' ? IN_OWN_GROUP : [];
  if (program === 'etcd')
    return startEtcd(replicas, directory, { hasLinks, hasDefaultQuota: true, prefix });
  return startSynod({
    replicas,
    directory,
    prefix,
    linkHost: hasLinks ? '127.0.0.1' : undefined,
  });
}

function termOf(system: System): Promise<number> {
  const ask = async () => system.termLedBy(await system.leader());
  return waitFor(ask, { what: 'term of the leader', limitMs: RECOVERY_LIMIT_MS });
}

/** Each client sends its next write after the response to the last. */
async function observeBusy(
  subject: Subject,
  directory: string,
  seconds: number,
): Promise<Observed> {
  const { writes } = subject;
  const writers: Writer[] = [];
  while (writers.length < BUSY_CLIENTS) writers.push(...subject.connect());
  await Promise.all(writers.map((writer) => writes.send(writer)));
  const pauseMs = await whileBusy(directory, async () => {
    const fromMs = performance.now();
    const untilMs = fromMs + seconds * 1_000;
    const client = async (writer: Writer): Promise<void> => {
      while (performance.now() < untilMs) await writes.send(writer);
    };
    await Promise.all(writers.slice(0, BUSY_CLIENTS).map(client));
    return longestPauseMs(writes.written, fromMs, untilMs);
  });
  await Promise.all(writers.map((writer) => writer.close()));
  return { counted: writes.written, pausesMs: [pauseMs] };
}

async function observeFaults(subject: Subject, fault: Fault, repeats: number): Promise<Observed> {
  const rounds = [];
  for (let repeat = 0; repeat < repeats; repeat += 1) {
    rounds.push(await observeFault(subject, fault));
    await settle(subject.system, SETTLING_WRITE_MS);
  }
  const counted = await Promise.all(rounds.map((round) => round.counted));
  return { counted: counted.flat(), pausesMs: rounds.map(({ pauseMs }) => pauseMs) };
}

/**
 * Writes are sent at a steady rate, whether earlier ones were answered or not. Otherwise a few that
 * hang would look like a pause of the cluster. They may still hang when this resolves: etcd gives up
 * on a write that was lost with its leader after 7 s.
 */
async function observeFault({ connect, system, writes }: Subject, fault: Fault) {
  const leader = await system.leader();
  const others = system.replicas().filter(({ id }) => id !== leader.id);
  const all = connect();
  await Promise.all(all.map((writer) => writes.send(writer)));
  const first = writes.written.length;
  const sent: Promise<Written>[] = [];
  let writers = all;
  const sending = setInterval(() => {
    const writer = writers[sent.length % writers.length];
    if (writer !== undefined) sent.push(writes.send(writer));
  }, WRITE_EVERY_MS);
  let pauseMs: number;
  try {
    if (fault === 'ended') await pause(BETWEEN_STOPS_MS);
    await pause(BEFORE_FAULT_MS * (1 + Math.random()));
    writers = all.filter(({ replica }) => replica !== leader.id);
    const struckAtMs = performance.now();
    await strike(system, fault, leader);
    await untilWritesContinue(system, others, () => writes.written.slice(first));
    const ofOthers = writes.written.slice(first).filter(({ replica }) => replica !== leader.id);
    pauseMs = longestPauseMs(ofOthers, struckAtMs, performance.now());
  } finally {
    clearInterval(sending);
  }
  await heal(system, fault, leader);
  const counted = Promise.all(sent).then(async (written) => {
    await Promise.all(all.map((writer) => writer.close()));
    return written.filter(({ replica }) => fault === 'transferred' || replica !== leader.id);
  });
  return { pauseMs, counted };
}

/** Until one of these replicas leads, and each has acknowledged a write that was sent after that. */
async function untilWritesContinue(
  system: System,
  replicas: readonly SystemReplica[],
  written: () => readonly Written[],
): Promise<void> {
  const limits = { limitMs: RECOVERY_LIMIT_MS, everyMs: ASK_EVERY_MS };
  const terms = () => Promise.all(replicas.map((replica) => system.termLedBy(replica)));
  await pause(ASK_EVERY_MS);
  await waitFor(async () => (await terms()).find(Boolean), { what: 'new leader', ...limits });
  const ledAtMs = performance.now();
  const hasWritten = ({ id }: SystemReplica): boolean =>
    written().some(
      (one) => one.replica === id && one.sentAtMs > ledAtMs && one.error === undefined,
    );
  await waitFor(() => replicas.every(hasWritten) || undefined, { what: 'write', ...limits });
}

export function calmTable(results: readonly CalmResult[]): string {
  const header = ['', 'system', 'writes (of 1 MB)', 'errors', 'lost', 'done twice', 'elections'];
  const distinct = new Map(results.map((one) => [`${one.part} ${one.program}`, one]));
  const totals = [...distinct.values()].map(({ part, program }) =>
    calmTotal(results, program, part),
  );
  return table([...header, 'pause: median / longest'], totals.map(rowOf));
}

/** Adds up the rounds of one system in one part. */
export function calmTotal(
  results: readonly CalmResult[],
  program: Program,
  part: CalmPart,
): CalmResult {
  const rounds = results.filter((one) => one.program === program && one.part === part);
  const sum = (count: 'writes' | 'largeWrites' | 'lost' | 'doubled' | 'elections'): number =>
    rounds.reduce((total, one) => total + one[count], 0);
  const errors: Record<string, number> = {};
  for (const [error, count] of rounds.flatMap((one) => Object.entries(one.errors)))
    errors[error] = (errors[error] ?? 0) + count;
  return {
    program,
    part,
    errors,
    writes: sum('writes'),
    largeWrites: sum('largeWrites'),
    lost: sum('lost'),
    doubled: sum('doubled'),
    elections: sum('elections'),
    pausesMs: rounds.flatMap(({ pausesMs }) => pausesMs),
  };
}

export function calmErrors(results: readonly CalmResult[]): string {
  return results.flatMap(causesOf).join('\n');
}

function causesOf({ errors, part, program }: CalmResult): readonly string[] {
  return Object.entries(errors).map(
    ([error, count]) => `- ${program}, ${PARTS[part].label}: ${count} times ${error}`,
  );
}

function rowOf(result: CalmResult): readonly string[] {
  const { doubled, elections, largeWrites, lost, part, pausesMs, program, writes } = result;
  const { label } = PARTS[part];
  const isOnce = pausesMs.length === 1;
  const longest = `${text(Math.max(...pausesMs))} ms`;
  return [
    isOnce ? label : `${label}, ${pausesMs.length} times`,
    program === 'synod' ? 'Synod' : 'etcd',
    `${text(writes)} (${text(largeWrites)})`,
    ...[errorCount(result), lost, doubled, elections].map(text),
    isOnce ? longest : `${text(median(pausesMs))} / ${longest}`,
  ];
}

export function isClean(result: CalmResult): boolean {
  return result.lost + result.doubled + errorCount(result) === 0;
}

export function errorCount({ errors }: CalmResult): number {
  return Object.values(errors).reduce((sum, count) => sum + count, 0);
}

function text(number: number): string {
  return Math.round(number).toLocaleString('en-US');
}
