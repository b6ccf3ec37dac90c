/** Membership changes of a cluster of real replicas, and changes that are refused. */
import { rmSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { WARNING_CODES } from '../../src/notices/notice-schema.ts';
import { notice } from '../../src/notices/notice.ts';
import { clientOf, clientsOf, sharedCluster } from '../support/cluster.ts';
import { startFakeServer } from '../support/fake-server.ts';
import { order, addressOf, done, votersAt, voters } from '../support/members.ts';

const LIMIT_MS = 60_000;
const PROBLEM = z.looseObject({ code: z.string(), detail: z.string() });
const REPORT = z.looseObject({
  dryRun: z.boolean(),
  epoch: z.number(),
  before: z.looseObject({ voters: z.array(z.number()), tolerates: z.number() }),
  after: z.looseObject({ voters: z.array(z.number()), tolerates: z.number() }),
  warnings: z.array(z.string()),
  warningCodes: WARNING_CODES,
});

describe('a cluster of three replicas', () => {
  const clusterOf = sharedCluster();

  it('explains a change in a dry run, and refuses an impossible one with the reason', async () => {
    const cluster = clusterOf();
    const stranger = await startFakeServer();
    const planned = await order(cluster, 2, 'DELETE', 'members/3?dryRun');
    expect(planned.status).toBe(200);
    expect(REPORT.parse(planned.json)).toMatchObject({
      dryRun: true,
      epoch: 2,
      before: { voters: [1, 2, 3], tolerates: 1 },
      after: { voters: [1, 2], tolerates: 0 },
      warnings: expect.arrayContaining(['the cluster will stop if any voter fails']),
      warningCodes: expect.arrayContaining([notice('no_spare_for_writes')]),
    });
    expect(await votersAt(cluster, 2)).toEqual([1, 2, 3]);
    const cases: readonly (readonly [string, string, object | undefined, RegExp])[] = [
      ['POST', 'members', addressOf(cluster, 2), /replica 2 is already a member/],
      ['DELETE', 'members/9', undefined, /replica 9 is not a member/],
      ['POST', 'members/2/promote', undefined, /is already a voter/],
      ['POST', 'members/2/replace', addressOf(cluster, 2), /still has its data directory/],
      ['PUT', 'quorums', { phase1: 1, phase2: 2 }, /phase1 \+ phase2 must exceed/],
      [
        'POST',
        'members',
        { id: 4, peerUrl: stranger, clientUrl: stranger },
        new RegExp(`replica 4 did not answer at ${stranger}`),
      ],
    ];
    for (const [method, path, body, reason] of cases) {
      const { json, status } = await order(cluster, 1, method, path, body);
      expect([status, PROBLEM.parse(json).code]).toEqual([409, 'membership_refused']);
      expect(PROBLEM.parse(json).detail).toMatch(reason);
    }
  });

  it('replaces a replica that lost its disk with one request, and gives it no vote before', async () => {
    const cluster = clusterOf();
    const [at, lost] = [(await cluster.leader()).id, ((await cluster.leader()).id % 3) + 1];
    const client = clientOf(clientsOf(cluster), cluster.replica(at));
    expect(await client.put('kept', 'value')).toMatchObject({ type: 'ok' });
    await cluster.replica(lost).kill();
    rmSync(cluster.replica(lost).plan.directory, { recursive: true });
    cluster.replica(lost).start();
    const refused = async (): Promise<string | undefined> => {
      const text = await (await fetch(`${cluster.replica(lost).clientUrl}/readyz?verbose`)).text();
      return text.includes('replace') ? text : undefined;
    };
    await waitFor(refused, { what: 'refusal of the empty disk', limitMs: LIMIT_MS });
    const path = `members/${lost}/replace`;
    await done(() => order(cluster, at, 'POST', path, addressOf(cluster, lost)));
    await voters(cluster, [1, 2, 3]);
    const own = `${cluster.replica(lost).clientUrl}/v1/kv/kept?consistency=local`;
    expect(await (await fetch(own)).text()).toBe('value');
  });
});
