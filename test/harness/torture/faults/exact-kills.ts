/**
 * Kills the process right before or after the n-th write, sync or rename of a file. The file
 * may contain votes, the state or the witness, or belong to a snapshot or to the trimming of the
 * log. Sometimes the power fails at the same time.
 */
import type { Random } from '../../simulator/random.ts';
import { waitFor } from '../../../../src/dev/processes/wait.ts';
import type { Fault, FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import type { DiskOperation, DiskRule } from '../../../../src/dev/shim/rule.ts';
import { underRule, UNDER_SHIM, whileStopped } from './disk-episode.ts';
import { cutPower } from './lying-disk.ts';
import { drawTarget, idsOf, namesOf } from './targets.ts';
import { becomeVoters } from './votes.ts';

interface Point {
  readonly on: DiskOperation;
  readonly path: string;
  /** Such a call is frequent only while the process starts. */
  readonly atStart?: boolean;
}

const POINTS: readonly Point[] = [
  { on: 'write', path: 'log/0' },
  { on: 'sync', path: 'log/0' },
  { on: 'write', path: 'state' },
  { on: 'sync', path: 'state' },
  { on: 'write', path: '.segment' },
  { on: 'sync', path: '.segment' },
  { on: 'write', path: 'witness' },
  { on: 'rename', path: 'CURRENT', atStart: true },
  { on: 'sync', path: 'MANIFEST', atStart: true },
  { on: 'write', path: 'MANIFEST', atStart: true },
  { on: 'write', path: '.ldb', atStart: true },
  { on: 'sync', path: '.ldb', atStart: true },
  { on: 'unlink', path: '', atStart: true },
  { on: 'open', path: '', atStart: true },
  { on: 'read', path: '', atStart: true },
];

const MAX_SKIPPED = 40;
const MAX_SKIPPED_AT_START = 2;
const WAIT_MS = 15_000;

export const EXACT_KILLS: Fault = {
  name: 'exact-kills',
  id: 'N31',
  title:
    'SIGKILL right before or after the n-th write, sync or rename of votes, state or other files',
  ...UNDER_SHIM,
  episode: killAtPoint,
};

async function killAtPoint(context: FaultContext): Promise<void> {
  const { random } = context;
  const affected = await drawTarget(context);
  const point = random.pick(POINTS);
  const rule = drawRule(point, random);
  const ids = idsOf(affected);
  const when = rule.action.type === 'kill' ? rule.action.when : '';
  const text = `SIGKILL ${when} ${point.on} ${rule.skip ?? 0} of ${point.path || 'any file'}`;
  const end = context.begin(`${text}, ${namesOf(ids)}`, ids);
  for (const replica of affected) replica.staysDown = true;
  try {
    const calls = await underRule(affected, rule, async () => {
      if (point.atStart) await whileStopped(affected, () => undefined);
      await haveEnded(context, affected);
    });
    const killed = affected.filter((replica) => !replica.isRunning());
    end(`killed: ${idsOf(killed).join(', ') || 'none'}`, calls === 0);
    if (random.chance(0.3)) for (const replica of killed) cutPower(context, replica);
  } finally {
    for (const replica of affected) replica.staysDown = false;
  }
  await becomeVoters(context, affected);
}

function drawRule({ on, path, atStart = false }: Point, random: Random): DiskRule {
  const skip = random.between(0, atStart ? MAX_SKIPPED_AT_START : MAX_SKIPPED);
  const when = random.chance(0.5) ? 'before' : 'after';
  return { on: [on], path, skip, times: 1, action: { type: 'kill', when } };
}

/** Waits until all have ended, or gives up, because some may never reach that point. */
async function haveEnded(
  context: FaultContext,
  affected: readonly TortureReplica[],
): Promise<void> {
  const ask = (): true | undefined =>
    context.isOver() || affected.every((replica) => !replica.isRunning()) || undefined;
  await waitFor(ask, { what: 'end', limitMs: WAIT_MS }).catch(() => undefined);
}
