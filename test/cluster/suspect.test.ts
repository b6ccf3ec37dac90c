/**
 * Replicas whose disk lost durable data: the end of the log with its witness, everything since an
 * older copy, or any file of the log. They rejoin by themselves. With an intact disk, no replica is
 * suspect.
 */
import { cpSync, existsSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { caughtUp, clientOf, clientsOf, startCluster } from '../support/cluster.ts';
import { putSome, cutLog, incarnationOf, expectReadmitted } from '../support/suspect-replica.ts';

describe('a replica that lost the end of its log and its witness', () => {
  it('learns from its peers that it may have forgotten votes', async () => {
    const cluster = await startCluster();
    const clients = clientsOf(cluster);
    const [victim] = await cluster.followers();
    if (victim === undefined) throw new Error('no follower');
    await putSome(clientOf(clients, await cluster.leader()), 'before/');
    await victim.stop();
    cutLog(victim);
    rmSync(join(victim.plan.directory, 'witness'));
    victim.start();
    await expectReadmitted(victim, cluster);
    expect(victim.logTail()).toMatch(/but replica \d knows/);
    expect(victim.logTail()).toContain('the log has no witness');
  });
});

describe('a replica with an older copy of its directory', () => {
  it('learns from its peers that it may have forgotten votes, and rejoins', async () => {
    const cluster = await startCluster();
    const clients = clientsOf(cluster);
    const [victim] = await cluster.followers();
    if (victim === undefined) throw new Error('no follower');
    const { directory } = victim.plan;
    await putSome(clientOf(clients, await cluster.leader()), 'old/');
    await victim.stop();
    cpSync(directory, `${directory}.copy`, { recursive: true });
    victim.start();
    await cluster.ready();
    await putSome(clientOf(clients, await cluster.leader()), 'new/');
    await caughtUp(cluster);
    await victim.kill();
    rmSync(directory, { recursive: true });
    cpSync(`${directory}.copy`, directory, { recursive: true });
    victim.start();
    await expectReadmitted(victim, cluster);
    expect(victim.logTail()).toMatch(/but replica \d knows/);
  });
});

const ZEROED = (path: string): void => writeFileSync(path, Buffer.alloc(statSync(path).size));
const GONE = (path: string): void => rmSync(path);

describe('a replica that lost a file of its log', () => {
  it('reports that and rejoins, whichever file it is', async () => {
    const cluster = await startCluster();
    const clients = clientsOf(cluster);
    const spoils = [
      ['MANIFEST', GONE],
      ['CURRENT', ZEROED],
      ['.log', ZEROED],
    ] as const;
    for (const [at, [name, spoil]] of spoils.entries()) {
      const [victim] = await cluster.followers();
      if (victim === undefined) throw new Error('no follower');
      await putSome(clientOf(clients, await cluster.leader()), `${at}/`);
      await caughtUp(cluster);
      await victim.stop();
      const before = incarnationOf(victim);
      const log = join(victim.plan.directory, 'log');
      const files = readdirSync(log).filter((file) => file.includes(name));
      expect(files).not.toHaveLength(0);
      for (const file of files) spoil(join(log, file));
      victim.start();
      await expectReadmitted(victim, cluster);
      expect(incarnationOf(victim)).not.toBe(before);
      expect(victim.logTail()).toContain('suspect, cannot vote: ');
    }
  });
});

describe('with an intact disk', () => {
  it('no replica is suspect, however it was stopped', async () => {
    const cluster = await startCluster();
    const clients = clientsOf(cluster);
    for (const end of ['stop', 'kill'] as const) {
      const leader = await cluster.leader();
      await putSome(clientOf(clients, leader), `${end}/`);
      await leader[end]();
      leader.start();
      await cluster.ready();
    }
    await cluster.kill();
    await cluster.start();
    for (const { plan } of cluster.replicas) {
      expect(existsSync(join(plan.directory, 'suspect.json'))).toBe(false);
    }
  });
});
