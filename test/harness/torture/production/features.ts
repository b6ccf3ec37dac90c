/** The priorities, the read lease and the quotas of a production run, and checks that they last. */
import assert from 'node:assert/strict';
import { eventually } from './patience.ts';
import { type Site, SURVIVOR } from './site.ts';
import { SCARCE, VISITED } from './visitors.ts';

export const READ_LEASE_MS = 2_000;

/** Each replica whose volume is replaced has something that it could lose. */
const MEMBERS = [
  { id: SURVIVOR, role: 'voter', priority: 10, readLeaseMs: 0 },
  { id: 2, role: 'voter', priority: 0, readLeaseMs: READ_LEASE_MS },
  { id: 3, role: 'voter', priority: 5, readLeaseMs: 0 },
];
const QUOTA_KEYS = { 'mix-': 1_000_000, [VISITED]: 10_000, [SCARCE]: 1 };

export async function setFeatures(site: Site): Promise<void> {
  const lines = [
    ...Object.entries(QUOTA_KEYS).map(
      ([prefix, keys]) => `quota set ${prefix} --keys ${keys} --bytes 1GiB`,
    ),
    ...MEMBERS.map(({ id, priority, readLeaseMs }) =>
      priority > 0
        ? `members priority ${id} ${priority}`
        : `members read-lease ${id} on --length ${readLeaseMs}ms`,
    ),
  ];
  for (const line of lines) await site.synod(line);
}

/** The survivor may lead by chance, so it must also take the leadership back. */
export async function checkMembers(site: Site): Promise<string> {
  await untilSettled(site);
  await site.synod('leader transfer 2');
  await untilSettled(site);
  return `replica ${SURVIVOR} took the leadership back, and replica 2 holds its read lease`;
}

function untilSettled({ admin }: Site): Promise<void> {
  return eventually('preferred leader and read lease', async () => {
    const { leader, members, quorums } = await admin.cluster.status();
    const found = members.map(({ id, role, priority = 0, readLeaseMs = 0 }) => ({
      id,
      role,
      priority,
      readLeaseMs,
    }));
    assert.deepEqual(
      found.toSorted((a, b) => a.id - b.id),
      MEMBERS,
    );
    assert.deepEqual(quorums, { phase1: 2, phase2: 2 });
    return leader === SURVIVOR && members.some(({ holdsReadLease }) => holdsReadLease === true);
  });
}

/** For a store that has stopped changing. */
export async function checkQuotas({ admin }: Site): Promise<string> {
  const { quotas } = await admin.quotas.list();
  assert.deepEqual(
    quotas.map(({ prefix }) => prefix),
    Object.keys(QUOTA_KEYS),
  );
  for (const { bytes, keys, prefix = '' } of quotas) {
    const items = await admin.list(prefix).toArray();
    const size = items.reduce(
      (sum, item) => sum + Buffer.byteLength(item.key) + item.bytes.length,
      0,
    );
    assert.deepEqual({ prefix, keys, bytes }, { prefix, keys: items.length, bytes: size });
  }
  return quotas.map(({ keys, prefix }) => `${keys} keys in ${prefix}`).join(', ');
}
