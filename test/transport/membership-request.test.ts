/**
 * Probes and membership requests over HTTP: who may send them, what is answered, and what is refused.
 */
import { afterEach, describe, expect, it } from 'vitest';
import { notice, refusal, warningFields } from '../../src/notices/notice.ts';
import { MEMBERSHIP } from '../../src/transport/messages/membership-messages.ts';
import type {
  RequestedChange,
  MembershipOutcome,
  MembershipRequest,
  Probed,
} from '../../src/transport/membership-request.ts';
import { PROBE } from '../../src/transport/messages/probe-messages.ts';
import { Malformed } from '../../src/transport/messages/json-checks.ts';
import { type Cluster, openCluster, Station } from './network-kit.ts';

const NONCE = '9'.repeat(32);
const ADDRESS = { peerUrl: 'http://a:1', clientUrl: 'https://a' };
const PROBED: Probed = {
  incarnation: 'e'.repeat(32),
  version: '0.1.0',
  clusterId: '',
  disk: 'low',
  wallMs: 1_700_000_000_000,
};
const SOME = {
  voters: [1, 2],
  nonVoting: [4],
  quorums: { phase1: 2, phase2: 1 },
  reachable: [1],
  tolerates: 0,
};
const REPORT = {
  epoch: 7,
  before: SOME,
  after: { ...SOME, voters: [1] },
  ...warningFields([notice('no_spare_for_writes')]),
};
const REFUSED = refusal(notice('change_overtaken'));
const CHANGES: readonly RequestedChange[] = [
  { type: 'add', id: 4, address: ADDRESS, role: 'nonVoting' },
  { type: 'remove', id: 65_535 },
  { type: 'promote', id: 1 },
  { type: 'replace', id: 2, by: 2, address: ADDRESS },
  { type: 'move', id: 2, address: ADDRESS },
  { type: 'readLease', id: 2, readLeaseMs: 1000 },
  { type: 'readLease', id: 2, readLeaseMs: 0 },
  { type: 'readmit', id: 2, from: 'a'.repeat(32), to: 'b'.repeat(32) },
  { type: 'quorums', quorums: { phase1: 2, phase2: 3 } },
];
const OUTCOMES: readonly MembershipOutcome[] = [
  { type: 'changed', report: REPORT },
  { type: 'planned', report: REPORT },
  REFUSED,
  { type: 'notApplied', reason: 'noLeader' },
  { type: 'unknown', reason: 'steppedDown' },
];

const open: { close(): Promise<unknown> }[] = [];
afterEach(async () => {
  for (const one of open.splice(0)) await one.close();
});

async function linked(): Promise<Cluster> {
  const cluster = await openCluster(2);
  open.push(cluster);
  return cluster.linked();
}

function give(station: Station, to: number, request: MembershipRequest) {
  return new Promise((resolve) => station.network.sendMembershipRequest(to, request, resolve));
}

function probe(station: Station, id: number, peerUrl: string) {
  return new Promise((resolve) => station.network.probe({ id, peerUrl }, resolve));
}

describe('a request to change the membership', () => {
  it.each(CHANGES)('arrives as it was sent: %j', async (order) => {
    const cluster = await linked();
    const request = { order, dryRun: true, remainingMs: 5_000 };
    const asked: MembershipRequest[] = [];
    cluster.station(2).serveMembershipRequest = (got, done) => {
      asked.push(got);
      done(REFUSED);
    };
    expect(await give(cluster.station(1), 2, request)).toEqual(REFUSED);
    expect(asked).toEqual([request]);
  });

  it.each(OUTCOMES)('returns its outcome: %j', async (outcome) => {
    const cluster = await linked();
    cluster.station(2).serveMembershipRequest = (_request, done) => done(outcome);
    const request: MembershipRequest = {
      order: { type: 'remove', id: 1 },
      dryRun: false,
      remainingMs: 1,
    };
    expect(await give(cluster.station(1), 2, request)).toEqual(outcome);
  });

  it('with a very long reason for its refusal still returns the refusal', async () => {
    const cluster = await linked();
    const reason = 'x'.repeat(5_000);
    cluster.station(2).serveMembershipRequest = (_request, done) => done({ ...REFUSED, reason });
    const request: MembershipRequest = {
      order: { type: 'remove', id: 1 },
      dryRun: false,
      remainingMs: 1,
    };
    const refused = { ...REFUSED, reason: 'x'.repeat(256) };
    expect(await give(cluster.station(1), 2, request)).toEqual(refused);
  });

  it('is not sent to a replica that is not a peer', async () => {
    const cluster = await linked();
    const request: MembershipRequest = {
      order: { type: 'remove', id: 1 },
      dryRun: false,
      remainingMs: 1,
    };
    expect(await give(cluster.station(1), 9, request)).toEqual({
      type: 'notApplied',
      reason: 'noLeader',
    });
  });
});

describe('a probe', () => {
  it('is answered for a stranger that has the secret', async () => {
    const cluster = await linked();
    const stranger = new Station(4);
    await stranger.open();
    open.push({ close: () => stranger.network.close() });
    stranger.serveProbe = () => PROBED;
    expect(await probe(cluster.station(1), 4, stranger.url)).toEqual(PROBED);
  });

  it('is not answered under another id or with another secret', async () => {
    const cluster = await linked();
    const stranger = new Station(4);
    await stranger.open({ secret: Buffer.from('another secret of a length') });
    open.push({ close: () => stranger.network.close() });
    stranger.serveProbe = () => PROBED;
    expect(await probe(cluster.station(1), 4, stranger.url)).toBeUndefined();
    expect(await probe(cluster.station(1), 3, cluster.station(2).url)).toBeUndefined();
    expect(await probe(cluster.station(1), 4, 'no url')).toBeUndefined();
  });
});

function requestWith(change: object): unknown {
  const order = { type: 'remove', id: 3 };
  return { type: 'order', nonce: NONCE, order, dryRun: false, remainingMs: 10, ...change };
}

describe('the bodies', () => {
  it.each([
    ['of an unknown type', { order: { type: 'dance' } }],
    ['for replica 0', { order: { type: 'remove', id: 0 } }],
    ['with an additional field', { order: { type: 'remove', id: 3, force: true } }],
    ['with an unknown role', { order: { ...CHANGES[0], role: 'voter' } }],
    [
      'with a path in a URL',
      { order: { ...CHANGES[4], address: { ...ADDRESS, peerUrl: 'http://a/b' } } },
    ],
    ['with an endless time limit', { remainingMs: 2 ** 40 }],
    ['with a string instead of a boolean', { dryRun: 'yes' }],
    ['without a nonce', { nonce: '' }],
  ])('a request %s', (_, change) => {
    expect(() => MEMBERSHIP.parseRequest(requestWith({}))).not.toThrow();
    expect(() => MEMBERSHIP.parseRequest(requestWith(change))).toThrow(Malformed);
  });

  it.each([
    ['to another request', { nonce: '8'.repeat(32) }],
    ['of an unknown type', { outcome: { type: 'maybe' } }],
    ['with an unknown reason', { outcome: { type: 'notApplied', reason: 'tired' } }],
    ['with an endless reason', { outcome: { ...REFUSED, reason: 'x'.repeat(10_000) } }],
    ['with half a report', { outcome: { type: 'changed', report: { epoch: 1 } } }],
  ])('an outcome %s', (_, change) => {
    const answer = { type: 'order', nonce: NONCE, outcome: OUTCOMES[2], ...change };
    const asked: MembershipRequest = {
      order: { type: 'remove', id: 1 },
      dryRun: false,
      remainingMs: 1,
    };
    expect(() => MEMBERSHIP.parseResponse(answer, NONCE, asked)).toThrow(Malformed);
  });

  it.each([
    ['to another request', { nonce: '8'.repeat(32) }],
    ['with half an incarnation', { incarnation: 'e' }],
    ['with a disk of no level', { disk: 'soft' }],
    ['with a clock before 1970', { wallMs: -1 }],
    ['with an additional field', { extra: 1 }],
  ])('the response to a probe %s', (_, change) => {
    const answer = { type: 'probe', nonce: NONCE, ...PROBED };
    expect(PROBE.parseResponse(answer, NONCE, undefined)).toEqual(PROBED);
    expect(() => PROBE.parseResponse({ ...answer, ...change }, NONCE, undefined)).toThrow(
      Malformed,
    );
  });
});
