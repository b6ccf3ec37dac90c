/**
 * Blocks the event loop with a long computation or with garbage collection, with little memory.
 */
import { writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { join, resolve } from 'node:path';
import type { Fault, FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import { type Burn, BURN_SIGNAL, burnFile, formatBurn } from './burn.ts';
import { drawTarget, idsOf, namesOf } from './targets.ts';
import { becomeHealthy, drawPeriodMs, expectAlone } from './recovery.ts';

const MIN_STALL_MS = 1_000;
const MAX_STALL_MS = 5_000;
const MAX_STALLS = 3;
/** Little memory, so that garbage is collected all the time, but enough not to run out. */
const HEAP_MIB = 192;
const YOUNG_MIB = 2;
const PRELOAD = join('dist', 'test', 'harness', 'torture', 'faults', 'burn-preload.js');

export const STALL: Fault = {
  name: 'stall',
  id: 'N4',
  title: 'The event loop is blocked for 1 to 5 s; little memory',
  needs: {
    nodeArguments: [
      `--import=${pathToFileURL(resolve(PRELOAD)).href}`,
      `--max-old-space-size=${HEAP_MIB}`,
      `--max-semi-space-size=${YOUNG_MIB}`,
    ],
  },
  episode: stallSome,
};

async function stallSome(context: FaultContext): Promise<void> {
  const { random } = context;
  const affected = await drawTarget(context, [
    'leader',
    'nonLeader',
    'leaderAndOne',
    'minority',
    'all',
  ]);
  const before = await highestBallot(context);
  const stalls = random.between(1, MAX_STALLS);
  for (let stall = 0; stall < stalls && !context.isOver(); stall += 1) {
    const burn = drawBurn(context);
    const text = `${namesOf(idsOf(affected))}: ${burn.type} for ${burn.ms} ms`;
    const end = context.begin(text, idsOf(affected));
    for (const replica of affected) start(replica, burn);
    await context.lasts(burn.ms);
    end();
    await context.lasts(drawPeriodMs(random) / MAX_STALLS);
  }
  await becomeHealthy(context, affected);
  if (idsOf(affected).includes(before.leader) || !isMinority(context, affected)) return;
  const after = await highestBallot(context);
  const isDeposed = after.round > before.round && idsOf(affected).includes(after.leader);
  const finding = isDeposed ? `replica ${after.leader} deposed ${before.leader}` : undefined;
  expectAlone(context, 'a blocked follower does not depose the leader', finding);
}

/** Whether the remaining replicas are still a majority. */
function isMinority({ cluster }: FaultContext, affected: readonly TortureReplica[]): boolean {
  return affected.length <= (cluster.members().length - 1) / 2;
}

function drawBurn({ random }: FaultContext): Burn {
  const ms = random.between(MIN_STALL_MS, MAX_STALL_MS);
  return { type: random.pick(['loop', 'garbage']), ms };
}

function start(replica: TortureReplica, burn: Burn): void {
  writeFileSync(burnFile(replica.plan.configFile), formatBurn(burn));
  replica.signal(BURN_SIGNAL);
}

interface Ballot {
  readonly round: number;
  readonly leader: number;
}

async function highestBallot({ cluster }: FaultContext): Promise<Ballot> {
  const statuses = [...(await cluster.statuses()).values()];
  const ballots = statuses.flatMap(({ ballot }) => ballot ?? []);
  return ballots.toSorted((a, b) => b.round - a.round)[0] ?? { round: 0, leader: 0 };
}
