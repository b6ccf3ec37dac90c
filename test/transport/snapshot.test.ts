/** Fetching a snapshot over HTTP: requests, answers, and what is refused. */
import { afterEach, describe, expect, it } from 'vitest';
import type { SnapshotResponse, SnapshotRequest } from '../../src/transport/network.ts';
import { Malformed } from '../../src/transport/messages/json-checks.ts';
import { SNAPSHOT } from '../../src/transport/messages/snapshot-messages.ts';
import { type Cluster, openCluster, type Station } from './network-kit.ts';

const NONCE = '9'.repeat(32);
const ID = '7'.repeat(32);
const REQUEST: SnapshotRequest = {
  epoch: 1,
  above: 40,
  id: ID,
  index: 3,
  after: Buffer.from('some key'),
  maxBytes: 1_000,
};
const CHUNK: SnapshotResponse = {
  type: 'snapshotChunk',
  id: ID,
  slot: 90,
  index: 3,
  records: Buffer.from('records'),
  digest: 'ab'.repeat(32),
  totals: undefined,
};

const open: Cluster[] = [];
afterEach(async () => {
  for (const cluster of open.splice(0)) await cluster.close();
});

async function linkedPair(): Promise<readonly [Station, Station]> {
  const cluster = await openCluster(2);
  open.push(cluster);
  await cluster.linked();
  return [cluster.station(1), cluster.station(2)];
}

function pull(station: Station, request = REQUEST): Promise<SnapshotResponse | undefined> {
  return new Promise((resolve) => station.network.fetchSnapshot(2, request, resolve));
}

describe('a chunk of a snapshot', () => {
  it.each<[string, SnapshotResponse]>([
    ['as it was sent', CHUNK],
    ['the last one, with its totals', { ...CHUNK, totals: { records: 12, bytes: 3_456 } }],
    ['that the sender no longer has', { type: 'snapshotGone' }],
    ['from a sender that is behind', { type: 'snapshotBehind', appliedUpTo: 40 }],
  ])('%s', async (_, given) => {
    const [receiver, sender] = await linkedPair();
    const asked: unknown[] = [];
    sender.serveSnapshot = (from, wanted, done) => {
      asked.push({ from, request: wanted });
      done(given);
    };
    expect(await pull(receiver)).toEqual(given);
    expect(asked).toEqual([{ from: 1, request: REQUEST }]);
  });

  it('cannot be fetched if the sender serves none', async () => {
    const [receiver] = await linkedPair();
    expect(await pull(receiver)).toBeUndefined();
  });

  it('may be as long as the longest value', async () => {
    const [receiver, sender] = await linkedPair();
    const records = Buffer.alloc(5_000_000, 'x');
    sender.serveSnapshot = (_from, _request, done) => done({ ...CHUNK, records });
    const part = await pull(receiver);
    const got = part?.type === 'snapshotChunk' ? part.records : new Uint8Array(0);
    expect(records.equals(got)).toBe(true);
  });

  it('is refused if it is longer than that, and both ends continue', async () => {
    const [receiver, sender] = await linkedPair();
    const records = Buffer.alloc(7_000_000, 'x');
    sender.serveSnapshot = (_from, _request, done) => done({ ...CHUNK, records });
    expect(await pull(receiver)).toBeUndefined();
    expect(sender.network.refusals).toEqual({ lineTooLong: 1 });
    sender.serveSnapshot = (_from, _request, done) => done(CHUNK);
    expect(await pull(receiver)).toEqual(CHUNK);
  });
});

function request(change: object): unknown {
  return { ...JSON.parse(SNAPSHOT.encodeRequest(NONCE, REQUEST)), ...change };
}

function answer(change: object): unknown {
  return { ...JSON.parse(SNAPSHOT.encodeResponse(NONCE, CHUNK, 1_000_000).toString()), ...change };
}

describe('the format of requests and answers', () => {
  it('accepts valid ones', () => {
    expect(SNAPSHOT.parseRequest(request({}))).toEqual({ nonce: NONCE, request: REQUEST });
    expect(SNAPSHOT.parseResponse(answer({}), NONCE, REQUEST)).toEqual(CHUNK);
  });

  it.each([
    ['of another type', { type: 'fetchChosen' }],
    ['without a nonce', { nonce: undefined }],
    ['of epoch 0', { epoch: 0 }],
    ['above -1', { above: -1 }],
    ['with a path for an id', { id: '../../etc' }],
    ['of a new snapshot in the middle', { id: '' }],
    ['without the key before', { after: '' }],
    ['with a key before the first chunk', { index: 0 }],
    ['with a long key', { after: Buffer.alloc(5_000).toString('base64') }],
    ['of no bytes', { maxBytes: 0 }],
    ['of too many bytes', { maxBytes: 2 ** 40 }],
    ['with an additional field', { extra: 1 }],
  ])('refuses a request %s', (_, change) => {
    expect(() => SNAPSHOT.parseRequest(request(change))).toThrow(Malformed);
  });

  it.each([
    ['of another type', { type: 'chosenSlots' }],
    ['to another request', { nonce: '8'.repeat(32) }],
    ['of another snapshot', { id: '6'.repeat(32) }],
    ['of another chunk', { index: 4 }],
    ['at a slot that is not ahead', { slot: 40 }],
    ['with a short digest', { digest: 'ab' }],
    ['with records that are not base64', { records: '?' }],
    ['with too many records', { records: Buffer.alloc(6_000_003).toString('base64') }],
    ['with totals of nothing', { totals: { records: 0, bytes: 0 } }],
    ['with an additional field', { extra: 1 }],
  ])('refuses a response %s', (_, change) => {
    expect(() => SNAPSHOT.parseResponse(answer(change), NONCE, REQUEST)).toThrow(Malformed);
  });

  it('refuses a response that claims to be behind but is not', () => {
    const behind = { type: 'snapshotBehind', nonce: NONCE, appliedUpTo: 41 };
    expect(() => SNAPSHOT.parseResponse(behind, NONCE, REQUEST)).toThrow(Malformed);
  });
});
