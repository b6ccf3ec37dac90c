/**
 * A replica whose disk lost the end of its log must not vote, and says why. When a quorum of the
 * others is healthy, it rejoins by itself. `suspect.test.ts` has more cases.
 */
import { describe, expect, it } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { caughtUp, clientOf, clientsOf, startCluster } from '../support/cluster.ts';
import {
  suspicionOf,
  putSome,
  cutLog,
  incarnationOf,
  expectReadmitted,
} from '../support/suspect-replica.ts';

const LIMIT_MS = 10_000;

describe('a replica that lost the end of its log while it was down', () => {
  it('does not vote and says why, until enough others are healthy to readmit it', async () => {
    const cluster = await startCluster();
    const clients = clientsOf(cluster);
    const [victim, other] = await cluster.followers();
    if (victim === undefined || other === undefined) throw new Error('no followers');
    const leader = await cluster.leader();
    await putSome(clientOf(clients, leader), 'before/');
    await caughtUp(cluster);
    await victim.stop();
    await other.kill();
    cutLog(victim);
    const before = incarnationOf(victim);
    victim.start();
    const reason = await suspicionOf(victim);
    expect(reason).toMatch(
      /its log ends at write \d+, but the witness file says that write \d+ was durable/,
    );
    expect(reason).toContain('rejoins the cluster by itself');
    // The log is written asynchronously, so the line may appear a moment later.
    const tells = 'suspect, cannot vote: its log ends at write';
    await waitFor(() => (victim.wholeLog().includes(tells) ? true : undefined), {
      what: `log that tells: ${tells}`,
      limitMs: LIMIT_MS,
    });
    expect((await fetch(`${victim.clientUrl}/readyz`)).status).toBe(503);
    // Without its vote, one other replica is not a quorum: it can neither write nor readmit the
    // replica.
    const outcome = await clientOf(clients, leader).put('without a quorum', 'value');
    expect(outcome.type).not.toBe('ok');
    await victim.stop();
    victim.start();
    expect(await suspicionOf(victim)).toBe(reason);
    expect(incarnationOf(victim)).toBe(before);

    other.start();
    await expectReadmitted(victim, cluster);
    expect(incarnationOf(victim)).not.toBe(before);
    // Its vote counts again, so two of three replicas are a quorum.
    await other.kill();
    await putSome(clientOf(clients, victim), 'with its vote/');
    other.start();
  });
});
