/** One sick replica of three costs no client anything, and every health check names it. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../../src/client/client.ts';
import { shimMissing } from '../../../src/dev/shim/build.ts';
import { Shim } from '../../../src/dev/shim/shim.ts';
import { hasBrowser, openView, sharedBrowser } from '../../browser/support/page.ts';
import { findProgram, runProgram } from '../../harness/compatibility/programs.ts';
import { SynodCommand } from '../../processes/synod-command.ts';
import { startCluster } from '../../support/cluster.ts';
import { makeFolder } from '../../support/pipe.ts';
import { type Checks, cli, grpc, library, PATIENTLY } from './clients.ts';
import { type Scene, type State, STATES } from './states.ts';

/** How long a replica may be sick before no client depends on it. */
const GRACE_MS = 10_000;
/** Far below the timeouts of streams and waits, which would move a client in the end. */
const PROMPTLY = { timeout: 4_000, interval: 100 };

const browser = sharedBrowser();
const noShim = await shimMissing();
if (noShim !== undefined) console.error(`SKIPPED: ${noShim}`);
const hasEtcdctl = findProgram('etcdctl') !== undefined;
if (!hasEtcdctl) console.error('SKIPPED: there is no etcdctl on the PATH to check the health with');

test.for(STATES)(
  'clients leave, and health checks name, a replica that $name',
  async (state, { skip }) => {
    skip(state.needsShim === true && noShim !== undefined);
    const scene = await startScene(state);
    const { majority, sick } = scene;
    await (state.prepare?.(scene) ?? majority.cluster.moveLeader(sick.id));
    await majority.put('flag', 'old');
    const held = await Promise.all([
      majority.elect('boss', 'old'),
      majority.lock('awaited/library'),
      majority.lock('awaited/cli'),
    ]);
    const clients = [await library(scene), await cli(scene), await grpc(scene, state)];
    if (hasBrowser && sick.isRunning()) clients.push(await webUi(scene));

    await state.enter(scene);
    await sleep(GRACE_MS);
    await majority.put('flag', 'new');
    for (const lock of held) await lock.release();
    await majority.elect('boss', 'new');
    const stale = () =>
      clients.flatMap((one) => Object.entries(one.seen())).filter(([, text]) => text !== 'new');
    await expect.poll(stale, PROMPTLY).toEqual([]);
    await Promise.all([state.check?.(scene), ...clients.map((one) => one.work())]);

    await expectHealth(scene, state);
    if (hasEtcdctl) await expectEtcdHealth(scene, state);
    if (hasBrowser) await expectOverview(scene, state);
    expect([sick.isRunning(), await sick.isReady()]).toEqual([true, false]);
  },
);

test('`synod watch` says so if its only replica is cut off, and continues afterwards', async () => {
  const { cluster, majority, sick } = await startScene({});
  await majority.put('flag', 'old');
  const watch = new SynodCommand([sick.clientUrl]).start([
    'watch',
    'flag',
    '--initial',
    '--count',
    '2',
  ]);
  await watch.printed('old');
  cluster.links.isolate(sick.id);
  await majority.put('flag', 'new');
  await watch.printed('can serve the watch');
  cluster.links.heal();
  expect(await watch.ended).toMatchObject({ status: 0, stdout: expect.stringContaining('new') });
});

async function startScene({ limits = {}, needsShim }: Partial<State>): Promise<Scene> {
  const directory = makeFolder();
  const disk = new Shim(join(directory, 'shim'), join(directory, 'data-1', 'replica'));
  onTestFinished(() => disk.close());
  const variables = Object.entries(needsShim ? disk.environment() : {}).map((pair) =>
    pair.join('='),
  );
  const cluster = await startCluster({
    directory,
    etcd: true,
    linkHost: '127.0.0.1',
    settings: { limits },
    wrap: (id, command) => (id === 1 ? ['env', ...variables, ...command] : command),
  });
  const majority = connect([2, 3].map((id) => cluster.replica(id).clientUrl));
  onTestFinished(() => majority.close());
  return { cluster, disk, majority, sick: cluster.replica(1) };
}

/** A tab that watches `flag` in the web UI of the sick replica. */
async function webUi({ sick }: Scene): Promise<Checks> {
  const view = await openView(browser(), `${sick.clientUrl}/ui/#/keys?key=flag`);
  await view.press('Watch');
  await view.sees('Changes appear as they happen.');
  return {
    seen: () => ({ 'web UI': view.tab.url().startsWith(sick.clientUrl) ? 'old' : 'new' }),
    async work() {
      await view.tab.locator('.keys-item').getByText('new', { exact: true }).waitFor();
      await view.sees('Changes appear as they happen.');
      await view.tab.close();
    },
  };
}

async function expectHealth(
  { cluster, sick }: Scene,
  { isMember, verdict = /./ }: State,
): Promise<void> {
  const ask = (...ids: number[]) =>
    new SynodCommand(ids.map((id) => cluster.replica(id).clientUrl)).run(['health']);
  const [all, one] = [await ask(1, 2, 3), await ask(2)];
  expect(failuresIn(all.stdout)).toHaveProperty([sick.clientUrl]);
  expect(all.stdout).not.toContain('replica 1\tup to date');
  const named = { 'replica 1': expect.stringMatching(verdict) };
  expect(failuresIn(one.stdout)).toEqual(isMember === false ? {} : named);
  expect(one.stdout).toContain('can lose no more');
  expect([all.status, one.status]).toEqual([8, isMember === false ? 0 : 8]);
}

function failuresIn(output: string): object {
  const rows = output
    .trim()
    .split('\n')
    .map((line) => line.split('\t'));
  return Object.fromEntries(rows.filter(([word]) => word !== 'ok').map((row) => row.slice(1)));
}

async function expectEtcdHealth({ cluster, sick }: Scene, { isMember }: State): Promise<void> {
  const endpoints = `--endpoints=${cluster.replica(2).etcdUrl}`;
  const { isOk, stderr, stdout } = await runProgram('etcdctl', [
    endpoints,
    'endpoint',
    'health',
    '--cluster',
  ]);
  const named = (stdout + stderr).match(/\S+(?= is unhealthy)/g);
  expect([isOk, named]).toEqual(isMember === false ? [true, null] : [false, [sick.etcdUrl]]);
}

async function expectOverview({ cluster }: Scene, { isMember }: State): Promise<void> {
  const { tab } = await openView(browser(), `${cluster.replica(2).clientUrl}/ui/`);
  const summary = () => tab.locator('.cluster-health').innerText();
  await expect
    .poll(summary, PATIENTLY)
    .toMatch(isMember === false ? /^2 of 2 replicas/ : /^Replica 1 .* no other may fail/);
  const card = tab.locator('.cluster-card', {
    has: tab.getByRole('heading', { name: 'Replica 1' }),
  });
  expect(await card.locator('.row > .badge:is(.warn, .bad)').count()).toBe(
    isMember === false ? 0 : 1,
  );
}
