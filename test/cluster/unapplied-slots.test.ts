/** Clusters of every level that were killed with unapplied slots (test/released/unapplied). */
import { expect, it, onTestFinished } from 'vitest';
import { unpack } from '../released/archive.ts';
import { replicasIn, start } from '../released/replicas.ts';
import {
  ADMIN_TOKEN,
  clientViewOf,
  MINORITY_KEY,
  send,
} from '../released/unapplied/client-view.ts';
import { CLUSTERS, expectedOf, FIRST_PORT, FOLDER } from '../released/unapplied/clusters.ts';
import { makeFolder } from '../processes/launcher.ts';

/** At levels 4 and 5, each replica first puts and deletes 100,001 keys. */
const START_LIMIT_MS = 60_000;

it.each(CLUSTERS)('%s opens without a command, as its own release opens it', async (cluster) => {
  const { acknowledged, teamToken, view } = expectedOf(cluster);
  const folder = makeFolder();
  unpack(`${FOLDER}/${cluster}.tar.br`, folder);
  const environment = teamToken === undefined ? {} : { SYNOD_ADMIN_TOKEN: ADMIN_TOKEN };
  const replicas = replicasIn(folder, { firstPort: FIRST_PORT, hasEtcd: false, environment });
  for (const replica of replicas) onTestFinished(() => replica.kill());
  await Promise.all(replicas.map((replica) => start(replica, START_LIMIT_MS)));

  const puts = acknowledged.filter(({ value }) => value !== undefined);
  expect(puts).not.toEqual([]);
  const fates = new Set<number>();
  for (const { clientUrl } of replicas) {
    expect(await clientViewOf(clientUrl, teamToken)).toEqual(view);
    for (const { request, revision, value } of puts) {
      const path = `${/\/[^?]+/.exec(request)?.[0]}?revision=${revision}`;
      expect([path, await (await send(clientUrl, { path })).text()]).toEqual([path, value]);
    }
    fates.add((await send(clientUrl, { path: `/v1/kv/${MINORITY_KEY}` })).status);
  }
  expect([[200], [404]]).toContainEqual([...fates]);

  for (const { clientUrl, id } of replicas) {
    const put = await send(clientUrl, { method: 'PUT', path: `/v1/kv/new/${id}`, body: 'x' });
    expect(put.status).toBe(201);
  }
});
