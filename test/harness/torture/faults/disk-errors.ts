/**
 * Errors of the disk, once or for a while. If a write or a sync of the log fails, the replica
 * must end before it acknowledges the write, and may not vote after its restart.
 */
import type { Random } from '../../simulator/random.ts';
import { waitFor } from '../../../../src/dev/processes/wait.ts';
import type { Fault, FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import type { DiskOperation, DiskRule } from '../../../../src/dev/shim/rule.ts';
import type { SetRule } from '../../../../src/dev/shim/shim.ts';
import { underRule, UNDER_SHIM, whileStopped } from './disk-episode.ts';
import { idsOf, namesOf } from './targets.ts';
import { becomeVoters, drawMinority, stakingVotes } from './votes.ts';
import { drawPeriodMs, expectAlone } from './recovery.ts';

const OPERATIONS = ['write', 'sync', 'sync', 'read', 'rename', 'open'] as const;
/**
 * The numbered files of the log's database, which hold its data, but not LevelDB's own log
 * messages.
 */
const LOG_FILES = 'log/0';
const PATHS = [
  LOG_FILES,
  LOG_FILES,
  'state',
  'segments',
  'MANIFEST',
  'CURRENT',
  'witness',
  '',
] as const;
const MAX_SKIPPED = 200;
/** A failing replica ends at once, but a slow machine needs some time for that. */
const END_LIMIT_MS = 10_000;

export const DISK_ERRORS: Fault = {
  name: 'disk-errors',
  id: 'N15',
  title: 'EIO of writes, syncs, reads, renames or opens, once or for a while',
  ...UNDER_SHIM,
  episode: stakingVotes(failCalls),
};

async function failCalls(context: FaultContext): Promise<void> {
  const affected = await drawMinority(context);
  const rule = drawRule(context.random);
  const ids = idsOf(affected);
  const how = rule.times === undefined ? 'every' : 'one';
  const text = `EIO of ${how} ${rule.on.join()} of ${rule.path || 'any file'} after ${rule.skip}`;
  const end = context.begin(`${text}, ${namesOf(ids)}`, ids);
  const calls = await underRule(affected, rule, (rules) =>
    fail(context, affected, { rule, rules }),
  );
  end(undefined, calls === 0);
  await becomeVoters(context, affected);
}

function drawRule(random: Random): DiskRule & { readonly path: string; readonly skip: number } {
  const on: DiskOperation = random.pick(OPERATIONS);
  const path = random.pick(PATHS);
  const skip = random.chance(0.5) ? 0 : random.between(1, MAX_SKIPPED);
  const times = random.chance(0.5) ? { times: 1 } : {};
  return { on: [on], path, skip, ...times, action: { type: 'error', code: 'EIO' } };
}

interface Failing {
  readonly rule: DiskRule;
  readonly rules: readonly SetRule[];
}

async function fail(
  context: FaultContext,
  affected: readonly TortureReplica[],
  failing: Failing,
): Promise<void> {
  const { rule, rules } = failing;
  const lives = affected.map(({ ends }) => ends.length);
  // Restart the replicas, because a running one hardly reads, opens or renames any file.
  const isRestarted = !isVital(rule) && context.random.chance(0.7);
  if (isRestarted) await whileStopped(affected, () => undefined);
  await context.lasts(drawPeriodMs(context.random));
  if (!isVital(rule)) return;
  for (const [at, replica] of affected.entries()) {
    if ((rules[at]?.applied() ?? 0) === 0) continue;
    const finding = await endOf(replica, lives[at] ?? 0);
    expectAlone(context, 'a replica ends when its log cannot be written', finding);
  }
}

function isVital({ on, path }: DiskRule): boolean {
  return path === LOG_FILES && (on.includes('write') || on.includes('sync'));
}

async function endOf(replica: TortureReplica, lives: number): Promise<string | undefined> {
  const ask = (): true | undefined => replica.ends.length > lives || undefined;
  try {
    await waitFor(ask, { what: 'end', limitMs: END_LIMIT_MS });
    return undefined;
  } catch {
    return `replica ${replica.id} still runs ${END_LIMIT_MS} ms after its log failed`;
  }
}
