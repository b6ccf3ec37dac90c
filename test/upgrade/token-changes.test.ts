/** A change of a token drops no limit before, during or after the upgrade from the last release. */
import { expect, it } from 'vitest';
import { drawTokenText } from '../../src/api/access/token-text.ts';
import { PodReplicas } from '../../src/kubernetes/replicas.ts';
import { toHttps } from '../harness/processes/replica-cluster.ts';
import { ADMIN_TOKEN } from '../released/contents.ts';
import { LAST_RELEASE } from '../released/releases.ts';
import { whyNoRelease } from '../support/released-build.ts';
import { install } from '../support/upgrade.ts';
import { callerOf } from './caller.ts';
import { commandOf, openSite, TODAY, untilReady } from './site.ts';

const WIDE = [{ allow: 'write', keys: 'wide/' }] as const;
const NARROW = [{ allow: 'read', keys: 'narrow/' }] as const;

it('a change of a token keeps what it does not name, or is refused', async ({ skip }) => {
  const reason = whyNoRelease(LAST_RELEASE.commit);
  if (reason !== undefined) skip(reason);
  const site = await openSite(LAST_RELEASE);
  const { cluster } = site;
  const first = cluster.replica(1);
  const call = callerOf(site, first);
  const change = (...args: string[]) =>
    commandOf(site, TODAY, [first]).run(['access', 'change', 'web', ...args]);
  const stored = async () => (await call('GET access', 200)).tokens[0];
  const upgrade = async (id: number): Promise<void> => {
    const replica = cluster.replica(id);
    await replica.stop();
    install(site, TODAY.folder, replica);
    replica.start();
    await untilReady(site);
  };

  const url = toHttps(first.clientUrl);
  const chart = new PodReplicas({
    count: 1,
    memberOf: (id) => ({ id, clientUrl: url, peerUrl: url }),
    credentials: {
      token: ADMIN_TOKEN,
      secret: Buffer.alloc(0),
      ca: site.ca.pem,
      cert: '',
      key: '',
    },
    log: () => {},
  });
  const declaredSecret = drawTokenText('web');
  await call('POST access/tokens', 201, {
    name: 'web',
    rules: [],
    bytesPerSecond: 9,
    declaredSecret,
  });
  await chart.changeToken({ name: 'web', rules: WIDE, ratePerSecond: 50 });
  expect(await stored()).not.toHaveProperty('bytesPerSecond');
  expect(await change('--read', 'keys:narrow/')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('would remove the limits'),
  });
  expect(await stored()).toMatchObject({ rules: WIDE, ratePerSecond: 50 });

  await upgrade(1);
  expect(await change('--read', 'keys:narrow/')).toMatchObject({ status: 0 });
  const atOld = await callerOf(site, cluster.replica(2))('GET access', 200);
  expect(atOld).toMatchObject({ tokens: [{ rules: NARROW, ratePerSecond: 50 }] });

  await upgrade(2);
  await upgrade(3);
  await commandOf(site, TODAY).output('upgrade', 'finish', '--yes');
  for (let round = 0; round < 10; round += 1) {
    await call('PUT access/tokens/web', 200, { rules: WIDE, ratePerSecond: 50 });
    await Promise.all([
      call('PUT access/tokens/web', 200, { rules: NARROW }),
      call('PUT access/tokens/web', 200, { ratePerSecond: 7 }),
    ]);
    expect(await stored()).toMatchObject({ rules: NARROW, ratePerSecond: 7 });
  }
});
