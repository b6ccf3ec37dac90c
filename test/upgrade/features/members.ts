/** What the membership says about single members. */
import { expect } from 'vitest';
import { askReplica } from '../../../src/dev/processes/replica-requests.ts';
import { until } from '../../support/until.ts';
import { LIMIT_MS } from '../site.ts';
import type { Feature } from './feature.ts';

const priorities: Feature = {
  async begin(call) {
    await call('PUT cluster/members/2/priority', 200, { priority: 10 });
    return {
      async atEach({ call }) {
        const { members } = await call('GET cluster', 200);
        expect(members).toMatchObject([{ priority: 0 }, { priority: 10 }, { priority: 0 }]);
      },
    };
  },
};

/** The holder gets its lease from a leader of either version, and reads what others just wrote. */
const readLeases: Feature = {
  async begin(call, { cluster }) {
    await call('PUT cluster/members/3/read-lease', 200, { lengthMs: 1_000 });
    const { clientUrl } = cluster.replica(3);
    return {
      async atEach({ call, name }) {
        let writes = 0;
        await until(async () => {
          const path = `kv/fresh/${name}/${writes++}`;
          await call(`PUT ${path}`, 201, name);
          const response = await askReplica(`${clientUrl}/v1/${path}?consistency=lease`);
          expect(await response.text()).toBe(name);
          return response.headers.get('synod-consistency') === 'lease';
        }, LIMIT_MS);
      },
    };
  },
};

export const MEMBER_FEATURES = [priorities, readLeases];
