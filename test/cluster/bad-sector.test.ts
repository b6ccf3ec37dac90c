/** A block that the disk cannot read is damage. The replica repairs it without exiting. */
import { execFileSync } from 'node:child_process';
import { chmodSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { shimMissing } from '../../src/dev/shim/build.ts';
import { caughtUp, clientOf, clientsOf, sharedCluster, startCluster } from '../support/cluster.ts';
import { folder } from '../support/recover-command.ts';
import { expectReadmitted, putSome } from '../support/suspect-replica.ts';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';

const WAIT = { timeout: 60_000, interval: 100 };
const UNREADABLE = 0o1600;
const VALUE = 'v'.repeat(256 * 1024);
const NEW_STATE = 'fetching a new copy of the state';

function badSectors(): Record<string, string> {
  const library = join(folder(), 'bad-sector.so');
  execFileSync('gcc', ['-shared', '-fPIC', '-o', library, 'test/support/bad-sector.c']);
  return { LD_PRELOAD: library, UV_USE_IO_URING: '0' };
}

function filesOf({ plan }: ReplicaProcess, pattern: RegExp): string[] {
  const names = readdirSync(plan.directory, { recursive: true, encoding: 'utf8' });
  return names.filter((name) => pattern.test(name)).map((name) => join(plan.directory, name));
}

/** Returns a function that reads what the replica has logged since. */
function spoil(replica: ReplicaProcess, pattern: RegExp): () => string {
  const { length } = replica.wholeLog();
  const files = filesOf(replica, pattern);
  expect(files).not.toEqual([]);
  for (const file of files) chmodSync(file, UNREADABLE);
  return () => replica.wholeLog().slice(length);
}

/** Replica 3 has restarted, so LevelDB has made tables and no value is cached. */
async function filled(cluster: ReplicaCluster, values: number) {
  const victim = cluster.replica(3);
  const client = clientOf(clientsOf(cluster), victim);
  for (let at = 0; at < values; at += 1) await client.put(`large/${at}`, VALUE);
  await putSome(client, 'before/');
  // A stop may skip its flush, but a backup waits until the state is in its files.
  const backup = await fetch(`${victim.clientUrl}/v1/snapshot`);
  expect((await backup.arrayBuffer()).byteLength).toBeGreaterThan(values * VALUE.length);
  await victim.stop();
  victim.environment = badSectors();
  await cluster.start();
  await putSome(client, 'after/');
  const expectRepaired = async (): Promise<void> => {
    await expect.poll(() => client.get('large/0'), WAIT).toMatchObject({ body: VALUE });
    await caughtUp(cluster);
    expect(victim.wholeLog()).not.toContain('"level":60');
  };
  return { victim, expectRepaired };
}

const missing = await shimMissing();
if (missing !== undefined) console.error(`SKIPPED: ${missing}`);

describe.skipIf(missing !== undefined)('a bad sector', () => {
  const shared = sharedCluster();

  it.each([
    ['.segment', 1],
    ['.checkpoint', 80],
    ['.ldb', 1],
    ['.log', 1],
    ['MANIFEST', 1],
  ])('in a %s file of the state is repaired at the start', async (name, values) => {
    const { expectRepaired, victim } = await filled(shared(), values);
    await victim.stop();
    const said = spoil(victim, new RegExp(`^state.*${name}[-\\d]*$`));
    victim.start();
    await expect.poll(said, WAIT).toMatch(/"level":[56]0/);
    expect(said()).toContain(NEW_STATE);
    await expectRepaired();
  });

  it.each(['kv/large/0', 'snapshot'])('that GET /v1/%s meets is repaired', async (path) => {
    const { expectRepaired, victim } = await filled(await startCluster(), 1);
    const said = spoil(victim, /\.segment$/);
    const body = fetch(`${victim.clientUrl}/v1/${path}`).then((response) => response.text());
    await Promise.allSettled([body]);
    // The scrub would find it too, but only after a minute.
    await expect.poll(said, { timeout: 20_000 }).toContain(NEW_STATE);
    expect(said()).toContain('EIO');
    await expectRepaired();
  });

  it.each(['.ldb', '.log', 'CURRENT'])('in a %s file of the log ends in a rejoin', async (name) => {
    // The rejoin of an earlier test must not count for this one.
    const cluster = await startCluster();
    const { expectRepaired, victim } = await filled(cluster, 1);
    await victim.stop();
    const said = spoil(victim, new RegExp(`^log.*${name}$`));
    victim.start();
    await expect.poll(said, WAIT).toContain('EIO');
    expect(said()).toContain('suspect, cannot vote');
    await expectReadmitted(victim, cluster);
    await expectRepaired();
  });

  it('in the witness leads to a new file', async () => {
    const cluster = shared();
    const { expectRepaired, victim } = await filled(cluster, 1);
    await victim.stop();
    spoil(victim, /^witness$/);
    await cluster.start();
    await expectRepaired();
    expect(statSync(join(victim.plan.directory, 'witness')).mode & 0o7777).toBe(0o600);
  });

  it('costs the copy that a recovery reads one block, not the file', () => {
    const [from, to] = [join(folder(), 'from'), join(folder(), 'to')];
    const bytes = Buffer.alloc(10_000, 1);
    writeFileSync(from, bytes, { mode: UNREADABLE });
    const program = `import('./dist/src/recovery/database-copy.js').then(async (copy) =>
      console.log(String(await copy.copyReadableBlocks('${from}', '${to}'))))`;
    const lost = execFileSync(process.execPath, ['-e', program], { env: badSectors() });
    expect(Number(lost)).toBe(4096);
    expect(readFileSync(to)).toEqual(bytes.fill(0, 4096, 8192));
  });
});
