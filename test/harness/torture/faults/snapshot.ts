/**
 * Very short logs, so that a replica needs the state of a peer after a short absence.
 * Processes are killed while the snapshot is transferred, while it is installed, and right after
 * that.
 */
import { waitFor } from '../../../../src/dev/processes/wait.ts';
import type { Fault, FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import { cut } from './cut-links.ts';
import { endedByItselfSince, countEnds } from './unexpected-ends.ts';
import { cutsAround } from './partition.ts';
import { drawTarget, idsOf } from './targets.ts';
import { becomeHealthy, drawPeriodMs, expectAlone, revive } from './recovery.ts';

/** How many slots stay in a log. */
const LOG_SLOTS = 20;
/**
 * More than the writes in progress. If less of the log were checked, lost votes could go unnoticed.
 */
const CHAIN_BYTES = 65_536;
/** So short that the history which a watcher has missed may be gone when it comes back. */
const HISTORY_MS = 2_000;
const CHUNK_BYTES = 8_192;
/** Slow enough that a transfer takes a while. */
const BYTES_PER_S = 1_000_000;
/**
 * Written during the absence, so that the logs of the others are trimmed. More than `CHAIN_BYTES`.
 */
const BALLAST = { path: '/v1/kv/torture/ballast', writes: 8, bytes: 16_384 } as const;
const TRIMMED_LIMIT_MS = 10_000;
const SEEN_LIMIT_MS = 5_000;
const SEE_EVERY_MS = 20;

/** How a replica logs the stages of a snapshot that it fetches. */
export const STAGES = {
  begun: '"fact":"begun"',
  complete: '"fact":"complete"',
  installed: '"fact":"installed"',
} as const;

export const SNAPSHOT: Fault = {
  name: 'snapshot',
  id: 'N25',
  title:
    'Short logs, so that a replica needs a snapshot after an absence; kills during the transfer',
  needs: {
    settings: {
      timing: { historyMs: HISTORY_MS },
      limits: {
        logSlots: LOG_SLOTS,
        logChainBytes: CHAIN_BYTES,
        snapshotChunkBytes: CHUNK_BYTES,
        snapshotBytesPerSecond: BYTES_PER_S,
      },
    },
  },
  episode: leaveBehind,
};

async function leaveBehind(context: FaultContext): Promise<void> {
  const { cluster, random } = context;
  const [behind] = await drawTarget(context, ['nonLeader', 'nonLeader', 'leader']);
  if (behind === undefined) return;
  const endCounts = countEnds(cluster.members());
  const seen = behind.wholeLog().length;
  await leaveOut(context, behind);
  // Sometimes twice in a row, so that a state which was just installed is too old again.
  if (random.chance(0.3)) await leaveOut(context, behind);
  await becomeHealthy(context);
  const installed = behind.wholeLog().slice(seen).split(STAGES.installed).length - 1;
  const text = `replica ${behind.id} installed ${installed} snapshots`;
  context.once(text, [behind.id], installed === 0);
  const finding = endedByItselfSince(cluster.members(), endCounts);
  expectAlone(context, 'snapshots end no process', finding);
}

/** Keeps the replica away for a while, and disturbs its return. */
async function leaveOut(context: FaultContext, behind: TortureReplica): Promise<void> {
  const { random } = context;
  const ways = { kill: outByKill, cut: outByCut };
  const way = random.pick(['kill', 'cut'] as const);
  const seen = behind.wholeLog().length;
  const upTo = (await context.cluster.statuses()).get(behind.id)?.appliedUpTo ?? 0;
  const end = context.begin(`replica ${behind.id} is away (${way}), and others trim their logs`, [
    behind.id,
  ]);
  let isOutgrown = false;
  await ways[way](context, behind, async () => {
    isOutgrown = await outgrow(context, behind, upTo + 1);
  });
  if (random.chance(0.7)) await killDuringTransfer(context, behind, seen);
  end(undefined, !isOutgrown);
}

/**
 * Writes until the logs of all others are trimmed above `slot`. Returns false if the run ends
 * before.
 */
async function outgrow(
  context: FaultContext,
  behind: TortureReplica,
  slot: number,
): Promise<boolean> {
  const others = context.clients().filter(({ replica }) => replica !== behind.id);
  const [writer] = others;
  const body = 'b'.repeat(BALLAST.bytes);
  for (let left = BALLAST.writes; left > 0 && !context.isOver(); left -= 1) {
    await writer?.ask({ method: 'PUT', path: BALLAST.path, body });
  }
  const areTrimmed = async (): Promise<boolean | undefined> => {
    const looks = others.map((client) => client.ask({ method: 'GET', path: `/v1/log/${slot}` }));
    const responses = await Promise.all(looks);
    const isGone = responses.every((one) => one.type === 'refused' && one.code === 'compacted');
    return isGone || (context.isOver() ? false : undefined);
  };
  // Another fault may prevent it.
  const limit = { what: 'short logs', limitMs: TRIMMED_LIMIT_MS };
  return waitFor(areTrimmed, limit).catch(() => false);
}

type Meanwhile = () => Promise<void>;

async function outByKill(
  context: FaultContext,
  behind: TortureReplica,
  meanwhile: Meanwhile,
): Promise<void> {
  await behind.kill();
  await context.lasts(drawPeriodMs(context.random) / 2);
  await meanwhile();
  revive([behind]);
}

async function outByCut(
  context: FaultContext,
  behind: TortureReplica,
  meanwhile: Meanwhile,
): Promise<void> {
  const { cluster, links, random } = context;
  const mend = cut(links, cutsAround([behind.id], idsOf(cluster.members())));
  await context.lasts(drawPeriodMs(random) / 2);
  await meanwhile();
  mend();
}

/** Kills the receiver or a possible sender at some stage of the transfer, and starts it again. */
async function killDuringTransfer(
  context: FaultContext,
  behind: TortureReplica,
  seen: number,
): Promise<void> {
  const { cluster, random } = context;
  const stage = random.pick(['begun', 'complete', 'installed'] as const);
  const see = (): boolean | undefined =>
    context.isOver() ? false : behind.wholeLog().slice(seen).includes(STAGES[stage]) || undefined;
  const limit = { what: stage, limitMs: SEEN_LIMIT_MS, everyMs: SEE_EVERY_MS };
  const isThere = await waitFor(see, limit).catch(() => false);
  if (!isThere) return;
  const others = cluster.members().filter((replica) => replica !== behind);
  const affected = random.chance(0.6) || others.length === 0 ? behind : random.pick(others);
  context.once(`SIGKILL replica ${affected.id}: snapshot ${stage} at ${behind.id}`, [affected.id]);
  await affected.kill();
  await context.lasts(random.between(0, 1_000));
  revive([affected]);
}
