/**
 * Damages the disk of a replica so that it may have forgotten votes, and checks that it recovers.
 */
import { existsSync, readdirSync, readFileSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { z } from 'zod';
import { hasCode } from '../../src/notices/notice.ts';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { notReadyReasons } from '../../src/dev/processes/replica-status.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import type { KvClient } from './client.ts';
import { caughtUp, clientOf, clientsOf, statusOf } from './cluster.ts';

const LIMIT_MS = 30_000;
const PUTS = 10;
const IDENTITY = z.looseObject({ content: z.looseObject({ incarnation: z.string() }) });

export async function suspicionOf(replica: ReplicaProcess): Promise<string> {
  const ask = async (): Promise<string | undefined> => {
    const reasons = await notReadyReasons(replica.clientUrl);
    return reasons?.find((reason) => hasCode(reason, 'suspect'))?.text;
  };
  return waitFor(ask, { what: `suspicion of replica ${replica.id}`, limitMs: LIMIT_MS });
}

export async function putSome(client: KvClient, prefix: string): Promise<void> {
  for (let at = 0; at < PUTS; at += 1) {
    const put = (): Promise<true | undefined> =>
      client.put(`${prefix}${at}`, 'value').then(({ type }) => (type === 'ok' ? true : undefined));
    await waitFor(put, { what: `a put of ${prefix}${at}`, limitMs: LIMIT_MS });
  }
}

/** Cuts the last byte off the newest file of the acceptor's log. */
export function cutLog(replica: ReplicaProcess): void {
  const log = join(replica.plan.directory, 'log');
  const newest =
    readdirSync(log)
      .filter((name) => name.endsWith('.log'))
      .toSorted()
      .at(-1) ?? '';
  const { size } = statSync(join(log, newest));
  expect(size).toBeGreaterThan(1);
  truncateSync(join(log, newest), size - 1);
}

export function incarnationOf(replica: ReplicaProcess): string {
  const text = readFileSync(join(replica.plan.directory, 'identity.json'), 'utf8');
  return IDENTITY.parse(JSON.parse(text)).content.incarnation;
}

/** The replica is a voter again, as all replicas know, and has all data. */
export async function expectReadmitted(
  suspect: ReplicaProcess,
  cluster: ReplicaCluster,
): Promise<void> {
  for (const replica of cluster.replicas) {
    const isSeen = async (): Promise<true | undefined> => {
      const { members } = await statusOf(replica);
      const voters = members.filter(({ role }) => role === 'voter');
      return voters.length === cluster.replicas.length || undefined;
    };
    await waitFor(isSeen, { what: `three voters, seen by ${replica.id}`, limitMs: LIMIT_MS });
  }
  await cluster.ready();
  const own = clientOf(clientsOf(cluster), suspect);
  await putSome(own, `through ${suspect.id}/`);
  await caughtUp(cluster);
  const local = await own.get(`through ${suspect.id}/1`, '?consistency=local');
  expect(local).toMatchObject({ type: 'ok', body: 'value' });
  expect(suspect.logTail()).toContain('rejoined in epoch');
  expect(existsSync(join(suspect.plan.directory, 'suspect.json'))).toBe(false);
}
