/** Runs worlds with backups (backups/backup-world.ts), one after another. */
import { messageOf } from '../../../../src/runtime/errors.ts';
import { BackupWorld } from '../backups/backup-world.ts';
import type { RunRequest } from './options.ts';
import { grouped } from './tally.ts';

const MAX_FAILURES = 10;
/** A run of this many seeds must reach every situation. */
const MANY_SEEDS = 1_000;
const SITUATIONS = {
  'restored to a time': /: restored \{"timeMs/,
  'restored to a revision': /: restored \{"revision/,
  'token removed after the restored moment': /was removed later/,
  'rights in doubt': /rights are in doubt/,
  'ambiguous time': /is ambiguous/,
  'base pruned': /deletes .*gz/,
  'single backup pruned': /deletes synod-/,
  'log trimmed too early': /no longer has the log/,
  'truncated base noticed': /bytes instead of/,
  'rollback refused': /ends: .*rolled back/,
  'other cluster refused': /ends: .*archive of cluster/,
  'other cluster kept': /backups of another cluster/,
  'cluster restored': /cluster is restored/,
};

/** Returns the exit status. */
export async function runBackups({
  from,
  isShown,
  seeds,
}: Extract<RunRequest, { type: 'backups' }>): Promise<number> {
  const counts = Object.entries(SITUATIONS).map(([name, pattern]) => ({
    name,
    pattern,
    worlds: 0,
  }));
  let [seed, failures] = [from, 0];
  for (; seed < from + seeds && failures < MAX_FAILURES; seed += 1) {
    const world = new BackupWorld(seed);
    const failure = await world.run().then(() => undefined, messageOf);
    const story = world.story.join('\n');
    if (isShown) print(story);
    for (const count of counts) count.worlds += Number(count.pattern.test(story));
    if (failure === undefined) continue;
    failures += 1;
    print(
      `seed ${seed} VIOLATES ${failure}\n  replay: npm run simulate -- --backups --seed ${seed} --trace`,
    );
  }
  print(`${grouped(seed - from)} seeds from ${from}, ${failures} violations`);
  if (seeds > 1) for (const { name, worlds } of counts) print(`  ${name}: ${grouped(worlds)}`);
  const isIncomplete = seeds >= MANY_SEEDS && counts.some(({ worlds }) => worlds === 0);
  if (isIncomplete) print('a run of this length must reach every situation');
  return failures > 0 || isIncomplete ? 1 : 0;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
