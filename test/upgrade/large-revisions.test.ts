/** `apply` and `undo` use a size of revision that every replica takes, at each step of an upgrade. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it } from 'vitest';
import { LAST_RELEASE } from '../released/releases.ts';
import { whyNoRelease } from '../support/released-build.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { install } from '../support/upgrade.ts';
import { commandOf, openSite, TODAY, untilReady } from './site.ts';

it('one revision takes 500 changes until the upgrade is finished, and then 5,000', async ({
  skip,
}) => {
  const reason = whyNoRelease(LAST_RELEASE.commit);
  if (reason !== undefined) skip(reason);
  const site = await openSite(LAST_RELEASE);
  const folder = temporaryFolder();
  const [file, token] = [path.join(folder, 'app.env'), path.join(folder, 'token')];
  const synod = commandOf(site, TODAY);
  await synod.output('access', 'add', 'team', '--write', 'keys:app/', '--output', token);
  const asTeam = (...args: string[]) => synod.run([...args, '--token-file', token]);
  const applied = (count: number) => {
    writeFileSync(file, Array.from({ length: count }, (_, at) => `K${at}=x\n`).join(''));
    return asTeam('apply', file, '--prefix', 'app/');
  };
  const takes = async (count: number): Promise<void> => {
    expect((await applied(count + 1)).stderr).toContain(`takes ${count.toLocaleString('en')} keys`);
    const revision = /revision (\d+)/.exec((await applied(count)).stdout)?.[1] ?? '';
    const { stdout } = await asTeam('undo', revision, '--yes', '--json');
    expect(stdout).toMatch(new RegExp(`"deleted":${count},.*"atomic":true`));
  };

  for (const replica of site.cluster.replicas) {
    await takes(500);
    await replica.stop();
    install(site, TODAY.folder, replica);
    replica.start();
    await untilReady(site);
  }
  await synod.output('upgrade', 'finish', '--yes');
  await untilReady(site);
  await takes(5000);
});
