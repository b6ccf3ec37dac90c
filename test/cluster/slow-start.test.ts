/** A replica runs once on its files, however long a step of its start or shutdown takes. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { caughtUp, clientOf, clientsOf, layOutCluster } from '../support/cluster.ts';
import { copyBuild } from '../support/mutant-build.ts';
import { putSome } from '../support/suspect-replica.ts';

/** Longer than the host's tick, so that its timer fires during each delay. */
const DELAY = '(await new Promise((done) => setTimeout(done, 250))) ?? await ';
const LIMIT_MS = 60_000;

/** A build with a delay at each `await` of the files that open and close a replica. */
function buildDelayed(): string {
  const folder = join(copyBuild([], ['src']), 'src');
  for (const file of [
    'replica-process.js',
    'server/server.js',
    'storage/directory/data-directory.js',
  ]) {
    const parts = readFileSync(join(folder, file), 'utf8').split(/\bawait /);
    expect(parts.length).toBeGreaterThan(3);
    writeFileSync(join(folder, file), parts.join(DELAY));
  }
  return join(folder, 'main.js');
}

it.each([1, 3])('a cluster of %i keeps its writes with a delay at each await', async (replicas) => {
  const cluster = await layOutCluster({ replicas, main: buildDelayed(), etcd: true });
  for (const replica of cluster.replicas) replica.environment = { SYNOD_TIMING_CLOSE_MS: '30000' };
  const clients = clientsOf(cluster);
  const first = cluster.replica(1);
  await cluster.start(LIMIT_MS);
  await putSome(clientOf(clients, first), 'key/');
  await caughtUp(cluster);
  const roles = first.wholeLog().match(/leads in ballot [\d.]+/g) ?? [];
  expect(roles).toEqual([...new Set(roles)].slice(0, replicas === 1 ? 1 : undefined));
  await Promise.all(cluster.replicas.map((replica) => replica.stop(LIMIT_MS)));

  // A signal in the middle of the start.
  first.start();
  const starts = () => first.wholeLog().match(/"msg":"starting"/g)?.length;
  await expect.poll(starts, { timeout: LIMIT_MS }).toBe(2);
  await first.stop(LIMIT_MS);
  for (const replica of cluster.replicas) expect(await replica.child.ended).toBe(0);

  await cluster.start(LIMIT_MS);
  for (const replica of cluster.replicas) {
    expect(await clientOf(clients, replica).get('key/9')).toMatchObject({ body: 'value' });
    expect(replica.wholeLog()).not.toMatch(/"level":[56]0/);
  }
});
