/** The client library and the CLI of the release, and those of this version. */
import { expect } from 'vitest';
import { commandOf, libraryOf, otherBuildThan, TODAY } from '../site.ts';
import type { Feature } from './feature.ts';

/** Both clients stay open throughout, and take turns under one lock. */
const libraries: Feature = {
  async begin(_, site) {
    const stores = [await libraryOf(site, site.old), await libraryOf(site, TODAY)];
    let turns = 0;
    return {
      async atChanged() {
        for (const store of stores) {
          const lock = await store.lock('turns', { ttlMs: 600_000 });
          turns += 1;
          expect(await store.increment('turns', 1, { fence: lock.fence })).toBe(turns);
          await lock.release();
          expect(await store.list('turns').toArray()).toMatchObject([{ text: `${turns}` }]);
        }
      },
    };
  },
};

const commands: Feature = {
  begin: (_, site) => ({
    async atChanged({ call, name, replica }) {
      const synod = commandOf(site, otherBuildThan(site, replica), [replica]);
      await synod.output('put', `cli/${name}`, name);
      expect(await call(`GET kv/cli/${name}`, 200)).toBe(name);
    },
  }),
};

const undo: Feature = {
  async begin(call, site) {
    await call('PUT kv/undone/a', 201, 'back');
    return {
      async atChanged({ call, replica }) {
        const { revision } = await call('DELETE kv?prefix=undone/', 200);
        const build = otherBuildThan(site, replica);
        await commandOf(site, build, [replica]).output('undo', `${revision}`, '--yes');
        expect(await call('GET kv/undone/a', 200)).toBe('back');
      },
    };
  },
};

export const PROGRAM_FEATURES = [libraries, commands, undo];
