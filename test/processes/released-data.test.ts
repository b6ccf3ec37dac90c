/** Data directories and backups of the releases can still be opened, and are complete. */
import { expect, it } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import {
  ADMIN_TOKEN,
  bearer,
  contentsOf,
  expectedAfterRestore,
  expectedOf,
  guardedContentsOf,
} from '../released/contents.ts';
import { RELEASES } from '../released/releases.ts';
import { restored, testReleasedData, unpackedArchive, WITH_ARCHIVE } from './released-clusters.ts';

testReleasedData('killed');

it.each(WITH_ARCHIVE)('the archive of release %s can be restored', async (release) => {
  const environment = { SYNOD_ADMIN_TOKEN: ADMIN_TOKEN };
  const { replica } = await restored(release, environment, unpackedArchive(release));
  expect(await guardedContentsOf(release, replica)).toEqual(expectedAfterRestore(release));
});

it.each(RELEASES)(
  'a backup of $commit is restored whole, and a second restore gives out no number twice',
  async ({ commit, level }) => {
    const isGuarded = level > 1;
    const environment = isGuarded ? { SYNOD_ADMIN_TOKEN: ADMIN_TOKEN } : {};
    const { replica } = await restored(commit, environment);
    expect(
      await (isGuarded ? guardedContentsOf(commit, replica) : contentsOf(replica.clientUrl)),
    ).toEqual(isGuarded ? expectedAfterRestore(commit) : expectedOf(commit));
    const first = await newNumbersOf(replica);
    expect(Math.min(...first)).toBeGreaterThan(1_000_000_000);
    const second = await newNumbersOf((await restored(commit, environment)).replica);
    expect(Math.min(...second)).toBeGreaterThan(Math.max(...first));
  },
);

/** A lease id from each port, a fence and a revision. Ends the replica. */
async function newNumbersOf(replica: ReplicaProcess): Promise<readonly number[]> {
  const { clientUrl, etcdUrl } = replica;
  const headers = { ...bearer(ADMIN_TOKEN), 'Content-Type': 'application/json' };
  const numbers: number[] = [];
  for (const [url, body, field] of [
    [`${clientUrl}/v1/leases`, '{"ttl":"1m"}', 'id'],
    [`${etcdUrl}/v3/lease/grant`, '{"TTL":60}', 'ID'],
    [`${clientUrl}/v1/locks/new`, '{"ttl":"1m"}', 'fence'],
    [`${clientUrl}/v1/txn`, '{"then":[{"op":"put","key":"new","value":"x"}]}', 'revision'],
  ] as const) {
    const answer = JSON.parse(await (await fetch(url, { method: 'POST', headers, body })).text());
    expect(answer).toHaveProperty(field);
    numbers.push(Number(answer[field]));
  }
  await replica.kill();
  return numbers;
}
