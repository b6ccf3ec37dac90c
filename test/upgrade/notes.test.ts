/** `apply`, `undo` and `rollback` of this version, in a cluster that cannot keep their notes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { AUTHORS, WALL_CLOCK } from '../../src/levels/gates.ts';
import { RELEASES } from '../released/releases.ts';
import { whyNoRelease } from '../support/released-build.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { install } from '../support/upgrade.ts';
import { commandOf, openSite, TODAY, untilReady } from './site.ts';

it.for(RELEASES.filter(({ level }) => level >= WALL_CLOCK && level < AUTHORS))(
  'they work without their notes at version $version, and at a newer replica beside it',
  async (release, { skip }) => {
    const reason = whyNoRelease(release.commit);
    if (reason !== undefined) skip(reason);
    const site = await openSite(release);
    const [older, newer] = [site.cluster.replica(1), site.cluster.replica(2)];
    await newer.kill();
    install(site, TODAY.folder, newer);
    newer.start();
    await untilReady(site);
    const source = join(temporaryFolder(), 'source.json');
    for (const replica of [older, newer]) {
      const [synod, prefix] = [commandOf(site, TODAY, [replica]), `at-${replica.id}/`];
      const apply = async (keys: number, value: string): Promise<string> => {
        const entries = Array.from({ length: keys }, (_, at) => [`k${at}`, value]);
        writeFileSync(source, JSON.stringify(Object.fromEntries(entries)));
        const words = ['apply', source, '--prefix', prefix, '--batches', '--note', '4f2a'];
        const { status, stderr, stdout } = await synod.run(words);
        expect([status, stderr.match(/note was not kept/g)?.length]).toEqual([0, 1]);
        return /revision (\d+)\n$/.exec(stdout)?.[1] ?? '';
      };
      const first = await apply(501, 'good');
      // A single key is restored with a put, and several with a transaction.
      await synod.output('undo', await apply(1, 'bad'), '--yes');
      expect(await synod.output('get', `${prefix}k0`)).toBe('good');
      await apply(2, 'bad');
      await synod.output('rollback', prefix, '--to', first, '--yes');
      expect(await synod.output('history', `${prefix}k1`, '--limit', '1')).toMatch(
        /\tgood\t\S+\t-\t-\n$/,
      );
    }
  },
);
