/**
 * An operator restarts a cluster of level 8 one machine after the other. The last release runs it
 * first, because that one would understand the new replicas, and could go on leading them.
 */
import { join } from 'node:path';
import { assert, expect, it, onTestFinished } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { NEWEST_LEVEL } from '../../src/paxos/cluster-level.ts';
import { unpack } from '../released/archive.ts';
import { ADMIN_TOKEN, bearer } from '../released/contents.ts';
import { LAST_RELEASE } from '../released/releases.ts';
import { replicasIn, start } from '../released/replicas.ts';
import { buildRelease, whyNoRelease } from '../support/released-build.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';

const LIMIT_MS = 60_000;
const headers = bearer(ADMIN_TOKEN);

function ask({ clientUrl }: ReplicaProcess, path: string, init: RequestInit = {}) {
  return fetch(`${clientUrl}/v1/${path}`, { headers, ...init });
}

const textOf = async (replica: ReplicaProcess, path: string) => (await ask(replica, path)).text();

/** The processes of both versions, on the same data. */
function oldCluster(skip: (reason: string) => void, ids: readonly number[]) {
  const reason = whyNoRelease(LAST_RELEASE.commit);
  if (reason !== undefined) skip(reason);
  const folder = temporaryFolder();
  unpack('test/released/587d6594/closed.tar.br', folder);
  const environment = { SYNOD_ADMIN_TOKEN: ADMIN_TOKEN };
  const options = { firstPort: 22_700, hasEtcd: true, environment, ids };
  const main = join(buildRelease(LAST_RELEASE.commit).folder, 'dist/src/main.js');
  const old = replicasIn(folder, { ...options, commandOf: () => [process.execPath, main] });
  const today = replicasIn(folder, options);
  for (const replica of [...old, ...today]) onTestFinished(() => replica.kill());
  return { old, today };
}

async function post(replica: ReplicaProcess, path: string, body: object): Promise<void> {
  const init = {
    method: 'POST',
    body: JSON.stringify(body),
    headers: { ...headers, 'Content-Type': 'application/json' },
  };
  await until(async () => (await ask(replica, path, init)).ok, LIMIT_MS);
}

it('loses no write, and is told before the service pauses', async ({ skip }) => {
  const { old, today } = oldCluster(skip, [1, 2, 3]);
  const [oldOne, oldTwo, oldThree] = old;
  const [one, two, three] = today;
  assert(oldOne && oldTwo && oldThree && one && two && three);
  const written: string[] = [];
  const write = async (replica: ReplicaProcess): Promise<void> => {
    const path = `kv/step-${written.length}`;
    const init = {
      method: 'PUT',
      body: path,
      headers: { ...headers, 'Idempotency-Key': `step-${written.length}` },
    };
    await until(async () => (await ask(replica, path, init)).ok, LIMIT_MS);
    written.push(path);
  };
  const startWaiting = async (replica: ReplicaProcess): Promise<void> => {
    const before = replica.wholeLog().length;
    replica.start();
    await until(() => replica.wholeLog().slice(before).includes('Either start all'), LIMIT_MS);
    expect((await fetch(`${replica.clientUrl}/readyz`)).status).toBe(503);
  };
  await Promise.all(old.map((replica) => start(replica, LIMIT_MS)));
  const { clusterId, level } = JSON.parse(await textOf(oldThree, 'cluster'));
  expect(level).toBe(8);

  await oldOne.stop();
  await startWaiting(one);
  await write(oldThree);
  await one.stop();
  await start(oldOne, LIMIT_MS);
  await write(oldOne);

  await oldOne.stop();
  await startWaiting(one);
  await post(oldThree, 'cluster/leader', { to: 3 });
  await write(oldThree);
  const history = await textOf(oldThree, 'history/step-0');
  await oldTwo.kill();
  await start(two, LIMIT_MS);
  await write(two);
  expect(two.wholeLog()).toContain('raising_level');
  expect((await ask(oldThree, 'kv/late?timeout=1s', { method: 'PUT', body: 'x' })).ok).toBe(false);

  await oldThree.kill();
  await start(three, LIMIT_MS);
  for (const replica of today) {
    expect(JSON.parse(await textOf(replica, 'cluster'))).toMatchObject({
      clusterId,
      level: NEWEST_LEVEL,
    });
    for (const path of written) expect(await textOf(replica, path)).toBe(path);
    expect(JSON.parse(await textOf(replica, 'history/step-0')).items).toEqual(
      JSON.parse(history).items,
    );
  }

  await three.stop();
  oldThree.start();
  await oldThree.child.ended;
  expect(oldThree.logTail()).toContain('has format version 14');
});

it('a dead machine does not block it, even if a survivor has missed a change of members', async ({
  skip,
}) => {
  const { old, today } = oldCluster(skip, [1, 2, 3, 4]);
  const [oldOne, oldTwo, oldThree, oldFour] = old;
  const [, , three, four] = today;
  assert(oldOne && oldTwo && oldThree && oldFour && three && four);
  await Promise.all([oldOne, oldTwo, oldThree].map((replica) => start(replica, LIMIT_MS)));
  await post(oldOne, 'cluster/leader', { to: 1 });
  await oldThree.stop();
  oldFour.start();
  const { clientUrl, peerUrl } = oldFour.plan;
  await post(oldOne, 'cluster/members/2/replace', { id: 4, clientUrl, peerUrl });
  await until(async () => (await fetch(`${clientUrl}/readyz`)).ok, LIMIT_MS);
  expect((await ask(oldFour, 'kv/missed', { method: 'PUT', body: 'by 3' })).ok).toBe(true);
  await Promise.all(old.map((replica) => replica.kill()));

  await Promise.all([start(three, LIMIT_MS), start(four, LIMIT_MS)]);
  expect(await textOf(three, 'kv/missed')).toBe('by 3');
});
