/** The effect of millions of keys on the rate of puts, the leader's memory, and restarts. */
import { median } from './latency.ts';
import { loadText } from './load-table.ts';
import { timeFollowerRestarts } from './restart.ts';
import { type Contestant, runRounds, type RoundsPlan, type Sample } from './rounds.ts';
import { linesNamed } from './rows.ts';
import { leaderMiB } from './system.ts';

export interface ManyKeys {
  readonly keys: number;
  /** The rival is a cluster with few keys. */
  readonly samples: readonly Sample[];
  /** The higher one of before and after the rounds. */
  readonly leaderMiB: number;
  readonly restartsMs: readonly number[];
}

export async function measureManyKeys(
  many: Contestant,
  few: Contestant,
  plan: Omit<RoundsPlan, 'lines'>,
): Promise<ManyKeys> {
  const loadedMiB = await leaderMiB(many.system);
  const samples = await runRounds([many, few], { ...plan, lines: linesNamed(['put-64/grpc']) });
  return {
    keys: many.data.keys,
    samples,
    leaderMiB: Math.max(loadedMiB, await leaderMiB(many.system)),
    restartsMs: (await timeFollowerRestarts(many.system)).timesMs,
  };
}

export function manyKeysText(many: ManyKeys): string {
  const keys = `${many.keys.toLocaleString('en-US')} keys`;
  return (
    `${loadText(many.samples, keys, 'few keys')}\n\n` +
    `With ${keys}, the leader has ${many.leaderMiB.toFixed(0)} MiB, and a follower is ready ` +
    `${median(many.restartsMs).toFixed(0)} ms after its restart.`
  );
}
