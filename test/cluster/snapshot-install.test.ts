/**
 * A replica that was down for too long gets a snapshot from a peer, which continues to serve.
 * Afterwards both have the same data.
 */
import { describe, expect, it } from 'vitest';
import { statusOf } from '../support/cluster.ts';
import { SMALL, OPERATIONS, printed, leftBehind } from '../support/outdated-replica.ts';

describe('a replica that needs slots its peers have deleted', () => {
  it('gets a snapshot under load, and has the same data afterwards', async () => {
    const { cluster, victim, leader, load, conclude } = await leftBehind(SMALL);
    const gone = await fetch(`${leader.clientUrl}/v1/log/1`);
    expect(gone.status).toBe(410);
    expect(await gone.json()).toMatchObject({ code: 'compacted' });
    victim.start();
    await printed(victim, 'installing the snapshot');
    const before = load.writes.acknowledged.length;
    await cluster.ready();
    await load.progress(OPERATIONS);
    await load.stop();
    await conclude('snapshot under load');
    expect(load.writes.acknowledged.length).toBeGreaterThan(before);
    const { members } = await statusOf(leader);
    expect(members.every(({ floor }) => floor > 0)).toBe(true);
  });
});
