/** Syncs that take 10 to 1000 times as long, or never return. */
import { waitFor } from '../../../../src/dev/processes/wait.ts';
import type { Fault, FaultContext } from '../fault.ts';
import { underRule, UNDER_SHIM } from './disk-episode.ts';
import { drawTarget, idsOf, namesOf } from './targets.ts';
import { becomeHealthy, drawPeriodMs, drawScaledMs, expectAlone } from './recovery.ts';

/** A fast sync takes about 1 ms. */
const MIN_MS = 10;
const MAX_MS = 1_000;
/**
 * A leader steps down after 1 s without a response of its disk. Then comes an election, on a slow
 * machine.
 */
const LOSES_LEADERSHIP_MS = 10_000;

export const SLOW_DISK: Fault = {
  name: 'slow-disk',
  id: 'N22',
  title: 'Syncs that are 10 to 1000 times slower, or that hang',
  ...UNDER_SHIM,
  episode: (context) => context.random.pick([slowDown, hang, hangLeader])(context),
};

async function slowDown(context: FaultContext): Promise<void> {
  const affected = await drawTarget(context);
  const ms = drawScaledMs(context.random, MIN_MS, MAX_MS);
  const ids = idsOf(affected);
  const end = context.begin(`each sync of ${namesOf(ids)} takes ${ms} ms more`, ids);
  const calls = await underRule(affected, { on: ['sync'], action: { type: 'sleep', ms } }, () =>
    context.lasts(drawPeriodMs(context.random)),
  );
  end(undefined, calls === 0);
  await becomeHealthy(context, affected);
}

async function hang(context: FaultContext): Promise<void> {
  const affected = await drawTarget(context);
  const ids = idsOf(affected);
  const end = context.begin(`syncs of ${namesOf(ids)} hang`, ids);
  const calls = await underRule(affected, { on: ['sync'], action: { type: 'hang' } }, () =>
    context.lasts(drawPeriodMs(context.random)),
  );
  end(undefined, calls === 0);
  await becomeHealthy(context, affected);
}

/** Another replica must become leader in time. */
async function hangLeader(context: FaultContext): Promise<void> {
  const { cluster } = context;
  const leader = await cluster.leader();
  if (leader === undefined) return;
  const { id } = leader;
  const end = context.begin(`writes and syncs of leader ${id} hang`, [id]);
  const rule = { on: ['write', 'sync'], action: { type: 'hang' } } as const;
  const calls = await underRule([leader], rule, async () => {
    const began = performance.now();
    const hasLost = async (): Promise<true | undefined> => {
      const now = await cluster.leader();
      return context.isOver() || (now !== undefined && now.id !== id) || undefined;
    };
    const finding = await waitFor(hasLost, { what: 'end', limitMs: LOSES_LEADERSHIP_MS })
      .then(() => undefined)
      .catch(() => `replica ${id} still leads ${LOSES_LEADERSHIP_MS} ms after its disk hung`);
    expectAlone(context, 'a leader steps down when its disk hangs', finding);
    const tookMs = Math.round(performance.now() - began);
    if (finding === undefined) context.once(`another replica leads after ${tookMs} ms`, [id]);
    await context.lasts(drawPeriodMs(context.random));
  });
  end(undefined, calls === 0);
  await becomeHealthy(context, [leader]);
}
