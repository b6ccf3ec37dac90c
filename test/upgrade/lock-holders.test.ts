/** `synod lock` works all through an upgrade, and locks name their holders once it is finished. */
import { hostname } from 'node:os';
import { expect, it } from 'vitest';
import { LAST_RELEASE } from '../released/releases.ts';
import { whyNoRelease } from '../support/released-build.ts';
import { install } from '../support/upgrade.ts';
import { commandOf, openSite, TODAY, untilReady } from './site.ts';

it('a lock names its process only after the upgrade', async ({ skip }) => {
  const reason = whyNoRelease(LAST_RELEASE.commit);
  if (reason !== undefined) skip(reason);
  const site = await openSite(LAST_RELEASE);
  const synod = commandOf(site, TODAY, [site.cluster.replica(1)]);
  const shown = async (command = 'lock'): Promise<{ readonly process?: string }> => {
    const holder = synod.start([command, 'job']);
    await holder.printed('job=');
    const lock = JSON.parse(await commandOf(site, TODAY).output('locks', 'job', '--json'));
    holder.signal('SIGTERM');
    expect(await holder.ended).toMatchObject({ status: 0 });
    return lock;
  };
  for (const id of [1, 2, 3]) {
    expect(await shown()).not.toHaveProperty('process');
    const replica = site.cluster.replica(id);
    await replica.stop();
    install(site, TODAY.folder, replica);
    replica.start();
    await untilReady(site);
  }
  expect(await shown()).not.toHaveProperty('process');
  await commandOf(site, TODAY).output('upgrade', 'finish', '--yes');
  for (const command of ['lock', 'elect'])
    expect((await shown(command)).process).toContain(`${hostname()} pid `);
});
