/**
 * Runs the simulator of one copy of the source in a process of its own: one seed at a time, as the
 * parent asks. A watchdog thread ends the process if it hangs.
 */
import { Worker } from 'node:worker_threads';
import type { SeedTask } from './seed-runner.ts';
import { failureOf, type SeedReport } from './verdict.ts';

const changes = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
const workerData = { changes, seedMs: Number(process.argv[2]) };
new Worker(new URL('./watchdog.js', import.meta.url), { workerData }).unref();
const { World } = await import('../simulator/world.ts');
const { caseOf } = await import('../simulator/command/seed-run.ts');
process.on('message', (task: SeedTask) => void run(task).then((report) => process.send?.(report)));
process.on('disconnect', () => process.exit());
process.send?.('ready');

async function run({ seed, plan = {} }: SeedTask): Promise<SeedReport> {
  /** Without a plan, a seed gives the same world as in `npm run simulate`. */
  const isPlain = Object.keys(plan).length === 0;
  const backups = plan.backups && (await import('../simulator/backups/backup-world.ts'));
  Atomics.add(changes, 0, 1);
  try {
    if (backups) await new backups.BackupWorld(seed, plan.backupFaults).run();
    else new World(isPlain ? caseOf(seed) : { seed, plan }).run();
    return { seed, failure: undefined };
  } catch (error) {
    return { seed, failure: failureOf(error) };
  } finally {
    Atomics.add(changes, 0, 1);
  }
}
