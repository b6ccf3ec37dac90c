/** Types begin with the finished upgrade, and no replica applies their rule earlier. */
import fs from 'node:fs';
import path from 'node:path';
import { expect, it } from 'vitest';
import { BOOLEAN_TYPE } from '../../src/kv/literal-types.ts';
import { LAST_RELEASE } from '../released/releases.ts';
import { whyNoRelease } from '../support/released-build.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { install } from '../support/upgrade.ts';
import { commandOf, openSite, TODAY, untilReady } from './site.ts';

it('keys get their types from the first apply after the upgrade', async ({ skip }) => {
  const reason = whyNoRelease(LAST_RELEASE.commit);
  if (reason !== undefined) skip(reason);
  const site = await openSite(LAST_RELEASE);
  const at = (id: number) => commandOf(site, TODAY, [site.cluster.replica(id)]);
  const file = path.join(temporaryFolder(), 'app.json');
  fs.writeFileSync(file, '{"flag": true}');
  const apply = () => at(1).run(['apply', file, '--prefix', 'app/']);
  const rendered = async (prefix: string, id = 1): Promise<unknown> =>
    JSON.parse(await at(id).output('render', '--prefix', prefix, '--format', 'json'));
  const upgrade = async (id: number): Promise<void> => {
    const replica = site.cluster.replica(id);
    await replica.stop();
    install(site, TODAY.folder, replica);
    replica.start();
    await untilReady(site);
  };
  const warned = { status: 0, stderr: expect.stringContaining('synod upgrade finish') };

  expect(await apply()).toMatchObject(warned);
  await upgrade(1);
  expect(await apply()).toMatchObject(warned);
  await at(1).output('put', 'early/flag', 'true', '--type', BOOLEAN_TYPE);
  await at(1).output('put', 'early/flag', 'false');
  await at(1).output('put', 'early/text', 'false', '--type', 'text/plain');
  for (const id of [1, 2])
    expect(await rendered('early/', id)).toEqual({ flag: 'false', text: 'false' });

  await upgrade(2);
  await upgrade(3);
  await commandOf(site, TODAY).output('upgrade', 'finish', '--yes');
  expect(await rendered('app/')).toEqual({ flag: 'true' });
  expect((await apply()).stdout).toContain('1 changed');
  await at(2).output('put', 'app/flag', 'false');
  expect(await rendered('app/', 3)).toEqual({ flag: false });
});
