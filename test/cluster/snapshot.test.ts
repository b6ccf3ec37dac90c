/** Slow snapshots, snapshots whose receiver is killed, and a replica that lost its state. */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { statusOf } from '../support/cluster.ts';
import {
  SLOW,
  SMALL,
  isUnderWay,
  printed,
  leftBehind,
  untilStatus,
} from '../support/outdated-replica.ts';

const LIMIT_MS = 30_000;

describe('a replica that needs slots its peers have deleted', () => {
  it('still finds the log after its snapshot, even if the transfer is very slow', async () => {
    const { cluster, victim, leader, load, conclude } = await leftBehind(SLOW);
    victim.start();
    await printed(victim, 'installing the snapshot');
    const { appliedUpTo: end } = await statusOf(leader);
    await untilStatus(victim, 'the slots above', ({ appliedUpTo }) => appliedUpTo >= end);
    await cluster.ready();
    const installed = victim.wholeLog().split('installing the snapshot').length - 1;
    expect(installed).toBe(1);
    const helpers = cluster.replicas.filter((one) =>
      one.wholeLog().includes('keeping the log above'),
    );
    expect(helpers).toHaveLength(1);
    await load.stop();
    await conclude('slow snapshot under load');
  });

  it('warns of a missing witness file at its start, but not again after the snapshot', async () => {
    const { cluster, victim, load } = await leftBehind(SMALL);
    rmSync(join(victim.plan.directory, 'witness'));
    victim.start();
    await printed(victim, 'installing the snapshot');
    await cluster.ready();
    await load.stop();
    expect(victim.wholeLog().match(/no witness file/g)).toHaveLength(1);
  });

  it('resumes an interrupted transfer after SIGKILL, while the sender serves clients', async () => {
    const { cluster, victim, load, writeOne, conclude } = await leftBehind(SLOW);
    await load.stop();
    victim.start();
    await untilStatus(victim, 'a transfer', isUnderWay);
    for (const key of ['first', 'second']) await writeOne(key);
    const { transfers, ready } = await statusOf(victim);
    expect(transfers.some(({ direction }) => direction === 'from')).toBe(true);
    expect(ready).toBe(false);
    await victim.kill();
    victim.start();
    await printed(victim, 'resumed fetching the snapshot');
    await writeOne('third');
    await printed(victim, 'installing the snapshot');
    await cluster.ready();
    await conclude('killed in a snapshot');
  });
});

describe('a replica that lost its state', () => {
  it('reports that, refuses requests, and gets a new copy from a peer', async () => {
    const { cluster, victim, leader, load, writeOne, conclude } = await leftBehind(SLOW);
    await load.stop();
    victim.start();
    await printed(victim, 'installing the snapshot');
    await cluster.ready();
    // While the third replica is down, every answered write is on the disk of this one. A replica
    // only trims its log when it writes to it, and the floor that it reports becomes durable with
    // the next write.
    const third = cluster.replicas.find((each) => each !== victim && each !== leader);
    await third?.kill();
    let writes = 0;
    await waitFor(
      async () => {
        await writeOne(`after/${(writes += 1)}`);
        return (await statusOf(victim)).floor > 0 || undefined;
      },
      { what: 'floor of its own', limitMs: LIMIT_MS },
    );
    await writeOne('with the floor');
    third?.start();
    await victim.stop();
    const { directory } = victim.plan;
    for (const name of readdirSync(directory).filter((each) => /^state(-\d+)?$/.test(each))) {
      rmSync(join(directory, name), { recursive: true });
    }
    victim.start();
    const { ready, reasons } = await untilStatus(victim, 'a reason', (status) =>
      status.reasons.some((reason) => reason.includes('fetching the state from a peer')),
    );
    expect([ready, reasons.length]).toEqual([false, 1]);
    expect((await fetch(`${victim.clientUrl}/readyz?verbose`)).status).toBe(503);
    const read = await fetch(`${victim.clientUrl}/v1/kv/any?consistency=local`);
    expect(read.status).toBe(503);
    await printed(victim, 'not serving yet: its state ends at slot');
    await cluster.ready();
    await conclude('lost state');
  });
});
