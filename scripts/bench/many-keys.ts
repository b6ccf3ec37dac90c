/** The effect of millions of keys on the rate of puts, the leader's memory, and restarts. */
import { median } from './latency.ts';
import { spreadText } from './load-table.ts';
import { timeFollowerRestarts } from './restart.ts';
import {
  type Contestant,
  ratiosOf,
  runRounds,
  type RoundsPlan,
  type Sample,
  samplesOf,
} from './rounds.ts';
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

/** Gives no rates: that of the usual store belongs to the main table, which has another run of it. */
export function manyKeysText({ keys, leaderMiB: mib, restartsMs, samples }: ManyKeys): string {
  const ratios = ratiosOf(samplesOf(samples, 'put-64', 'grpc'), 'perSecond');
  const failures = samples.reduce((sum, one) => sum + one.failures, 0);
  return (
    `With ${keys.toLocaleString('en-US')} keys, the rate of puts from 64 clients is ${spreadText(ratios)} times ` +
    `that in the small store of the other tests. The leader has ${mib.toFixed(0)} MiB, and a follower is ` +
    `ready ${median(restartsMs).toFixed(0)} ms after its restart.` +
    (failures === 0 ? '' : ` ${failures} puts FAILED.`)
  );
}
