/** Requests about leases, watches, locks, elections and the cluster. */
import { eventually } from '../sandbox.ts';
import { memberAt } from './gateway.ts';
import type { Pair } from './pair.ts';
import { del, prefixed, put } from './requests.ts';

/** Longer than the script takes. */
const TTL = 3600;
const OWN_CODE = { status: 'lockCode', code: 'lockCode' } as const;

export async function leases(pair: Pair): Promise<void> {
  await pair.send('lease/leases', {});
  for (const ID of [11, 12, 11, Number.MAX_SAFE_INTEGER])
    await pair.send('lease/grant', { ID, TTL });
  await pair.send('lease/grant', { ID: 13, TTL: 9_000_000_001 });
  await pair.send('lease/grant', { ID: 13, TTL: 9_000_000_000 });
  for (const key of 'cbad') await pair.send('kv/put', { key: `l/${key}`, value: key, lease: 11 });
  await pair.send('kv/put', { key: 'l/a', value: 'kept', ignore_lease: true, prev_kv: true });
  await pair.send('kv/put', { key: 'l/b', ignore_value: true, lease: 12 });
  await pair.send('kv/put', { key: 'l/d', value: 'detached' });
  await pair.send('kv/range', prefixed('l/'));
  await pair.send('kv/txn', { compare: [{ key: 'l/a', target: 'LEASE', lease: 11 }] });
  await pair.open('lease/keepalive', { ID: 11 }, { ID: 99 }, { ID: 12 }).compare(4);
  for (const ID of [11, 12, 99, 0]) await pair.send('lease/timetolive', { ID, keys: true });
  await pair.send('kv/lease/timetolive', { ID: 11 });
  await pair.send('kv/lease/leases', {});

  const watch = pair.open('watch', { create_request: { ...prefixed('l/'), prev_kv: true } });
  await watch.compare(1);
  for (const ID of [11, 11, 13, 0]) await pair.send('lease/revoke', { ID });
  await pair.send('kv/lease/revoke', { ID: 12 });
  await watch.compare(2);
  await pair.send('kv/put', { key: 'l/a', lease: 11 });
  await pair.send('kv/range', prefixed('l/'));
  await pair.send('lease/grant', { TTL }, { ID: 'chosenId' });
}

export async function expiry(pair: Pair): Promise<void> {
  const watch = pair.open('watch', { create_request: prefixed('e/') });
  await watch.compare(1);
  await pair.send('lease/grant', { ID: 21, TTL: 5 });
  await pair.send('kv/txn', { success: ['e/b', 'e/a'].map((key) => put(key, 'v', { lease: 21 })) });
  await eventually('end of the lease', () => pair.bothHave(prefixed('e/'), 0));
  await pair.settle({ mayGain: true });
  await watch.compare(2);
  await pair.send('lease/timetolive', { ID: 21 });
  await pair.send('lease/grant', { ID: 22, TTL: -1 });
  await pair.send('kv/put', { key: 'e/c', lease: 22 });
  await eventually('end of the lease', () => pair.bothHave(prefixed('e/'), 0));
  await pair.settle({ mayGain: true });
}

export async function watches(pair: Pair): Promise<void> {
  const [all, start_revision] = [prefixed('w/'), pair.revision + 1];
  // With how many revisions each is told about.
  const cases = [
    [{ key: 'w/a' }, 4],
    [{ ...all, prev_kv: true }, 6],
    [{ ...all, filters: ['NOPUT'] }, 2],
    [{ ...all, filters: ['NODELETE'], watch_id: 7 }, 5],
    [{ key: 'w/b', range_end: '\0', fragment: true }, 4],
    [{ key: '\0', range_end: '\0' }, 7],
    [{ ...all, start_revision: start_revision + 4 }, 3],
  ] as const;
  const open = cases.map(([create_request, count]) => ({
    stream: pair.open('watch', { create_request }),
    count,
  }));
  for (const { stream } of open) await stream.compare(1);
  await pair.send('kv/put', { key: 'w/a', value: '1' });
  await pair.send('kv/put', { key: 'w/a', value: '2' });
  await pair.send('kv/put', { key: 'v', value: 'outside' });
  await pair.send('kv/txn', { success: [put('w/c'), del('w/a'), put('w/b')] });
  await pair.send('kv/put', { key: 'w/b' });
  await pair.send('kv/deleterange', all);
  await pair.send('kv/txn', { success: [put('w/a'), put('w/z')] });
  for (const { count, stream } of open) await stream.compare(count);
  for (const [request, count] of cases) {
    await pair.open('watch', { create_request: { start_revision, ...request } }).compare(1 + count);
  }
}

function create(key: string, more = {}) {
  return { create_request: { key, ...more } };
}

export async function watchStreams(pair: Pair): Promise<void> {
  const several = pair.open('watch', create('s/a'), create('s/b', { watch_id: 1 }), create('s/a'));
  await several.compare(3);
  await pair.send('kv/txn', { success: [put('s/a'), put('s/b')] });
  await several.compare(3);
  const twice = create('s/a', { watch_id: 5 });
  await pair.open('watch', twice, twice).compare(2);
  await pair.open('watch', create('s/b', { range_end: 's/a' })).compare(1);
  await pair.open('watch', create('s/a'), { progress_request: {} }).compare(2);
  const cancels = [9, 0].map((watch_id) => ({ cancel_request: { watch_id } }));
  const canceled = pair.open('watch', create('s/a'), create('s/b'), ...cancels);
  await canceled.compare(3);
  await pair.send('kv/put', { key: 's/a' });
  await pair.send('kv/put', { key: 's/b' });
  await canceled.compare(1);
}

async function queued(pair: Pair, prefix: string, count: number): Promise<void> {
  await eventually(`${count} keys in ${prefix}`, () => pair.bothHave(prefixed(prefix), count));
  await pair.settle();
}

export async function locks(pair: Pair): Promise<void> {
  for (const ID of [0x31, 0x32, 0x33]) await pair.send('lease/grant', { ID, TTL });
  await pair.send('lock/lock', { name: 'm', lease: 0x31 });
  const second = pair.begin('lock/lock', { name: 'm', lease: 0x33 });
  await queued(pair, 'm/', 2);
  const third = pair.begin('lock/lock', { name: 'm', lease: 0x32 });
  await queued(pair, 'm/', 3);
  await pair.send('kv/range', prefixed('m/'));
  await pair.send('lock/unlock', { key: 'm/31' });
  await second();
  await pair.send('lease/revoke', { ID: 0x33 });
  await third();
  for (const key of ['m/32', 'm/32']) await pair.send('lock/unlock', { key });
  await pair.send('lock/unlock', {}, OWN_CODE);
  await pair.send('lock/lock', { name: 'm', lease: 99 }, OWN_CODE);
  await pair.send('lock/lock', { name: 'n', lease: 0x31 });
  await pair.send('lock/lock', { name: 'n', lease: 0x31 }, { revision: 'lockAgain' });
  await pair.send('kv/range', prefixed('n/'), { version: 'lockAgain' });
}

export async function elections(pair: Pair): Promise<void> {
  for (const ID of [0x41, 0x42]) await pair.send('lease/grant', { ID, TTL });
  const name = 'mayor';
  await pair.send('election/leader', { name });
  const won = await pair.send('election/campaign', { name, lease: 0x41, value: 'anna' });
  const leader = {
    name,
    key: 'mayor/41',
    rev: Number(memberAt(won, 'leader', 'rev')),
    lease: 0x41,
  };
  const observer = pair.open('election/observe', { name });
  await observer.compare(1);
  const second = pair.begin(
    'election/campaign',
    { name, lease: 0x42, value: 'berta' },
    { revision: 'wonAt' },
  );
  await queued(pair, 'mayor/', 2);
  await pair.send('election/leader', { name });
  await pair.send('election/proclaim', { leader, value: 'anna again' });
  await observer.compare(1);
  await pair.send('election/proclaim', { leader: { ...leader, rev: 1 }, value: 'stale' });
  await pair.send('election/proclaim', { value: 'nobody' });
  await pair.send('election/resign', { leader });
  await second();
  await observer.compare(1);
  await pair.send('election/proclaim', { leader, value: 'too late' });
  await pair.send('election/resign', { leader });
  await pair.send('election/resign', {});
  await pair.send('election/leader', { name });
  await pair.send('election/campaign', { name, lease: 99 }, OWN_CODE);
}

/** Fields of a response that describe the server itself. */
function own(...names: readonly string[]) {
  return Object.fromEntries(names.map((name) => [name, 'membership' as const]));
}

export async function cluster(pair: Pair): Promise<void> {
  await pair.send('cluster/member/list', {}, own('members'));
  const status = own(
    'version',
    'dbSize',
    'dbSizeInUse',
    'leader',
    'raftIndex',
    'raftTerm',
    'raftAppliedIndex',
  );
  await pair.send('maintenance/status', {}, status);
  await pair.send('maintenance/alarm', { action: 'GET' }, { header: 'addition' });
  await pair.sendText('GET', '/version', '', own('etcdserver', 'etcdcluster'));
  await pair.sendText('GET', '/health', '', { reason: 'addition' });
}
