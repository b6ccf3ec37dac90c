/**
 * The faults of a production run. Unlike their namesakes, they never end the survivor, and leave
 * calm periods in which priorities and read leases take effect.
 */
import { existsSync } from 'node:fs';
import type { Fault, FaultContext } from '../fault.ts';
import { KILL } from '../faults/kill.ts';
import { PARTITION } from '../faults/partition.ts';
import { PAUSE } from '../faults/pause.ts';
import { revive } from '../faults/recovery.ts';
import { STOP } from '../faults/stop.ts';
import { drawTarget, idsOf, namesOf } from '../faults/targets.ts';
import type { TortureReplica } from '../replica.ts';
import { eventually } from './patience.ts';
import { SURVIVOR } from './site.ts';

const OUTAGE_MS = [1_000, 8_000] as const;
const CALM_MS = [10_000, 60_000] as const;

/** `share` shortens the calm periods, so that a short run still has every fault. */
export function outages(share: number): readonly Fault[] {
  return [
    outage(KILL, share, (context) => restart(context, 'SIGKILL', (replica) => replica.kill())),
    outage(STOP, share, (context) => restart(context, 'SIGTERM', (replica) => replica.stop())),
    outage(PAUSE, share, pause),
    outage(PARTITION, share, isolate),
  ];
}

function outage({ id, name, title }: Fault, share: number, cause: Fault['episode']): Fault {
  return {
    id,
    name,
    title,
    missing: () => Promise.resolve(existsSync('/proc/net/tcp') ? undefined : 'it needs Linux'),
    async episode(context) {
      await context.lasts(share * context.random.between(...CALM_MS));
      if (!context.isOver()) await cause(context);
    },
  };
}

async function restart(
  context: FaultContext,
  signal: string,
  send: (replica: TortureReplica) => Promise<unknown>,
): Promise<void> {
  const { cluster, random } = context;
  const others = random.shuffle(cluster.members().filter(({ id }) => id !== SURVIVOR));
  const affected = others.slice(0, random.pick([1, 1, 2]));
  const end = context.begin(`${signal} ${namesOf(idsOf(affected))}`, idsOf(affected));
  await Promise.all(affected.map(send));
  await context.lasts(random.between(...OUTAGE_MS));
  revive(affected);
  end();
  // On a slow machine, the next fault would come before they have started.
  await eventually(
    'restart',
    async () => (await cluster.statuses()).size === cluster.replicas.length,
  );
}

async function pause(context: FaultContext): Promise<void> {
  const affected = await drawTarget(context, ['leader', 'nonLeader', 'majority']);
  const end = context.begin(`SIGSTOP ${namesOf(idsOf(affected))}`, idsOf(affected));
  const paused = affected.filter((replica) => replica.pause());
  await context.lasts(context.random.between(...OUTAGE_MS));
  for (const replica of paused) replica.resume();
  end(undefined, paused.length === 0);
}

async function isolate(context: FaultContext): Promise<void> {
  const { cluster, random } = context;
  if (cluster.site === undefined) throw new Error('this cluster has no relays');
  const replica = random.pick(cluster.members());
  const end = context.begin(`replica ${replica.id} isolated from the others`, [replica.id]);
  cluster.site.relays.isolate(replica);
  await context.lasts(random.between(...OUTAGE_MS));
  end(undefined, cluster.site.relays.mend() === 0);
}
