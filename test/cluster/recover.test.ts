/** A recovery is killed after each of its steps, and repeated. */
import { cpSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { accepted, put as putOf, writeDirectory } from '../recovery/directories.ts';
import { folder, type Recovered, recover, recoverWith } from '../support/recover-command.ts';

const LIMIT_MS = 20_000;

/** A Node flag that kills the process right after this many files of the recovery were renamed. */
function killedAfter(renames: number): string {
  const code = `import fs from 'node:fs';
    import { syncBuiltinESMExports } from 'node:module';
    const { renameSync } = fs;
    let left = ${renames};
    fs.renameSync = (from, to) => {
      renameSync(from, to);
      if (to.includes('/compile-cache/')) return;
      left -= 1;
      if (left === 0) process.kill(process.pid, 'SIGKILL');
    };
    syncBuiltinESMExports();`;
  return `--import=data:text/javascript,${encodeURIComponent(code)}`;
}

it('can be interrupted at any time, and repeated with another empty directory', async () => {
  const batches = [1, 2].map((slot) => [accepted(slot, putOf(`key ${slot}`, `value ${slot}`))]);
  const left = await writeDirectory(join(folder(), 'left'), { batches, chosenUpTo: 2 });
  const scratch = folder();
  let renames = 0;
  let last: Recovered;
  for (;;) {
    renames += 1;
    const root = join(folder(), 'left');
    cpSync(left, root, { recursive: true });
    const broken = await aloneIn(folder());
    const args = ['--dir', root, '--scratch', scratch, '--write', '--config'];
    const flags = [killedAfter(renames)];
    last = await recoverWith(flags, ...args, laidOut(broken));
    if (last.code !== 'SIGKILL') break;
    if (existsSync(broken.plan.directory)) await startsOnNothing(broken);
    const whole = await aloneIn(folder());
    const again = await recover(...args, laidOut(whole));
    expect([again.code, again.said]).toEqual([0, expect.stringContaining(`fenced: ${root}`)]);
    whole.start();
    await whole.becomeReady(LIMIT_MS);
    expect(await (await fetch(`${whole.clientUrl}/v1/kv/key%202`)).text()).toBe('value 2');
    await whole.stop();
  }
  expect([last.code, last.said]).toEqual([0, expect.stringContaining('new cluster')]);
  // At least the fence, the marker of the unfinished recovery, the identity and the genesis are
  // renamed.
  expect(renames).toBeGreaterThan(4);
});

/** A replica that will be the only one of its cluster, and has no data yet. */
async function aloneIn(directory: string): Promise<ReplicaProcess> {
  const replica = (await ReplicaCluster.create({ replicas: 1, directory })).replica(1);
  onTestFinished(async () => {
    if (replica.isRunning()) await replica.kill();
  });
  return replica;
}

/** The configuration file of a replica. */
function laidOut(replica: ReplicaProcess): string {
  return replica.plan.configFile;
}

async function startsOnNothing(replica: ReplicaProcess): Promise<void> {
  if (readdirSync(replica.plan.directory).length === 0) return;
  replica.start();
  expect(await replica.child.ended).toBe(1);
  expect(replica.wholeLog()).toContain('did not finish. Delete this directory');
}
