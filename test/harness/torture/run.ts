/**
 * One run: clients and faults work on a cluster for a while, then the faults are healed, then come
 * the checks.
 *
 *     cluster starts -> prepare -> |clients .......................................| -> finish -> checks
 *                                  |faults for the given time| heal | until it serves|
 */
import { checkResponses, checkService, CATCH_UP_MS, waitForEqualHashes } from './aftermath.ts';
import { RUN_ENDS } from './controls.ts';
import { circumstancesOf } from './circumstances.ts';
import { checkPortUse } from './etcd/share.ts';
import { checkProcessEnds } from './process-ends.ts';
import type { Fault, FaultContext } from './fault.ts';
import { giveReadLeases } from '../processes/read-leases.ts';
import type { Random } from '../simulator/random.ts';
import { Operator } from './production/operator.ts';
import { sum } from './run-log.ts';
import type { Check, Counts, RunRecord, Verdict } from './run-record.ts';
import { runFaults } from './schedule.ts';
import { untilServed } from './service-probe.ts';
import { checkOccurrence } from './journal.ts';
import { pauseUnless } from './pauses.ts';
import { RunContext, type RunPlan, type RunOptions } from './run-context.ts';

export interface RunResult extends Pick<RunRecord, 'histories' | 'faults' | 'samples'> {
  readonly checks: readonly Check[];
  readonly recovery: Verdict['recovery'];
  readonly operations: Counts;
  readonly messages: Readonly<Record<string, number>>;
}

interface Healing {
  /** How long until a write was answered; `undefined` if none was. */
  readonly serviceMs: number | undefined;
  /** How long until all replicas were ready. */
  readonly readyMs: number;
}

const START_MS = 30_000;
const MS_PER_MINUTE = 60_000;
const US_PER_MS = 1_000;
/** How long clients continue after the healing, to show that the cluster serves them again. */
const AFTER_HEALING_MS = 5_000;
/** In runs of at least this length, each workload of a mix needs enough history of its own. */
const MIX_MINUTES = 5;

/** However the run ends, no process of it is left when this resolves. */
export async function execute(options: RunOptions): Promise<RunResult> {
  const run = await RunContext.open(options);
  try {
    return await underLoad(run);
  } finally {
    await run.close();
  }
}

async function start({ cluster, plan, workloads }: RunContext, operator?: Operator): Promise<void> {
  const founders = cluster.replicas.slice(0, plan.replicas);
  for (const replica of founders) replica.start();
  await Promise.all(founders.map((replica) => replica.becomeReady(START_MS)));
  await cluster.someLeader(START_MS);
  if (operator !== undefined) await operator.setUp();
  else if (plan.readLeaseMs !== undefined)
    await giveReadLeases(founders.slice(0, -1), plan.readLeaseMs);
  for (const workload of workloads) await workload.prepare();
}

async function underLoad(run: RunContext): Promise<RunResult> {
  const { workloads, log, journal } = run;
  const sampler = run.sample();
  const stopTelling = log.follow(() => ({
    counts: workloads.map(({ counts }) => counts),
    faults: journal.now,
    leader: sampler.leader,
  }));
  const after = await workAndCheck(run).catch(broken);
  stopTelling();
  await sampler.stop();
  const histories = historiesOf(workloads);
  const operations = sum(workloads.map(({ counts }) => counts));
  const messages = run.cluster.links.counts();
  const { samples } = sampler;
  return { ...after, histories, operations, messages, samples, faults: journal.marks };
}

type After = Pick<RunResult, 'checks' | 'recovery'>;

async function workAndCheck(run: RunContext): Promise<After> {
  const { workloads } = run;
  const operator = run.cluster.site && new Operator(run, run.cluster.site);
  await start(run, operator);
  const works = workloads.map((workload) => workload.run());
  const healing = runFaultsAndHeal(run, operator);
  try {
    const healed = await Promise.race([healing, failureOf(works)]);
    for (const workload of workloads) workload.end();
    await Promise.all(works);
    return await checkAfter(run, healed, operator);
  } finally {
    // If a workload has failed, end the faults too before the cluster they work on is closed.
    run.isOver = true;
    for (const workload of workloads) workload.end();
    await Promise.allSettled([healing, ...works]);
  }
}

/** A run that could not finish is red, because someone has to find out why. */
function broken(error: unknown): After {
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  const check: Check = {
    name: RUN_ENDS,
    result: 'failed',
    text: text.split('\n')[0] ?? '',
    findings: [{ text }],
  };
  return { checks: [check], recovery: { serviceMs: null, readyMs: null, equalMs: null } };
}

/** Rejects when the first workload fails. Never resolves. */
function failureOf(works: readonly Promise<void>[]): Promise<never> {
  return new Promise((_, reject) => {
    for (const work of works) work.catch(reject);
  });
}

async function runFaultsAndHeal(run: RunContext, operator?: Operator): Promise<Healing> {
  const { faults, minutes } = run.plan;
  const endsAt = performance.now() + minutes * MS_PER_MINUTE;
  const isOver = (): boolean => run.isOver || performance.now() >= endsAt;
  const random = (name: string): Random => run.random(`faults ${name}`);
  const contextOf = (fault: Fault, own: Random): FaultContext => run.contextOf(fault, own, isOver);
  const giveUp = (): void => {
    run.isOver = true;
  };
  await Promise.all([
    runFaults({ faults, random, contextOf, giveUp }, isOver),
    operator?.work(isOver),
  ]);
  await pauseUnless(isOver, minutes * MS_PER_MINUTE);
  const healing = await heal(run, contextOf);
  await pauseUnless(() => run.isOver, AFTER_HEALING_MS);
  return healing;
}

async function heal(
  run: RunContext,
  contextOf: (fault: Fault, random: Random) => FaultContext,
): Promise<Healing> {
  const { cluster, plan, journal, clock, log } = run;
  cluster.links.heal();
  for (const replica of cluster.members()) replica.resume();
  for (const fault of plan.faults) {
    await fault.heal?.(contextOf(fault, run.random(`heal ${fault.id}`)));
  }
  for (const replica of cluster.members()) replica.start();
  journal.endAll();
  log.say('all faults are healed');
  const atUs = clock.nowUs();
  const served = untilServed(cluster.members(), CATCH_UP_MS, cluster.credentials);
  await allOf(cluster.members().map((replica) => replica.becomeReady(CATCH_UP_MS)));
  const readyMs = toMs(clock.nowUs() - atUs);
  return { serviceMs: await served, readyMs };
}

/** Waits for all, and reports every error, because the first one may not be the cause. */
async function allOf<T>(waiting: readonly Promise<T>[]): Promise<readonly T[]> {
  const results = await Promise.allSettled(waiting);
  const failures = results.flatMap((one) => (one.status === 'rejected' ? [one.reason] : []));
  if (failures.length > 0) throw new Error(failures.map(String).join('; '));
  return results.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
}

async function checkAfter(
  { cluster, workloads, journal, plan, followerPaths }: RunContext,
  healing: Healing,
  operator?: Operator,
): Promise<After> {
  // The final reads come after the faults, so they do not count.
  const paths = followerPaths.checks(plan);
  const equality = await waitForEqualHashes(cluster);
  for (const workload of workloads) await workload.finish();
  const ofOperator = (await operator?.conclude()) ?? [];
  const circumstances = circumstancesOf(plan, cluster.replicas);
  const checks = [
    ...workloads.flatMap((workload) => workload.check(isShortMix(plan), circumstances)),
    checkResponses(sum(workloads.map(({ counts }) => counts)), plan.minutes),
    ...(plan.etcd === 'none' ? [] : [checkPortUse(historiesOf(workloads))]),
    ...paths,
    ...ofOperator,
    ...journal.checks(),
    ...checkOccurrence(plan.faults, journal.marks),
    equality.check,
    checkService(healing.serviceMs),
    checkProcessEnds(cluster.replicas, plan.faults),
  ];
  const { readyMs, serviceMs } = healing;
  const equalMs = equality.afterMs ?? null;
  return { checks, recovery: { serviceMs: serviceMs ?? null, readyMs, equalMs } };
}

function historiesOf(workloads: RunContext['workloads']): RunResult['histories'] {
  return new Map(workloads.map(({ name, events }) => [name, events]));
}

/** In a short mix, only all workloads together have enough history for a check. */
function isShortMix({ workloads, minutes }: RunPlan): boolean {
  return workloads.length > 1 && minutes < MIX_MINUTES;
}

function toMs(us: number): number {
  return Math.round(us / US_PER_MS);
}
