/**
 * Peers that cannot work with this replica. Both ends report which one it is, why, and what to do.
 */
import { Buffer } from 'node:buffer';
import { createServer } from 'node:http';
import { afterEach, describe, expect, it } from 'vitest';
import { textsOf } from '../../src/notices/notice.ts';
import {
  PeerWarnings,
  QUIET_MS,
  refusalIn,
  type PeerWarning,
} from '../../src/transport/peer-warnings.ts';
import { heartbeat, membershipOf, Station } from './network-kit.ts';
import { RawServer, WELCOME } from './raw-peer.ts';
import { until } from '../support/until.ts';

const STATUS = {
  type: 'status',
  epoch: 1,
  promised: { round: 1, leader: 1 },
  chosenUpTo: 0,
  appliedUpTo: 0,
  stateHash: '0'.repeat(16),
  revision: 0,
  floor: 0,
  version: '0.9.0',
  suspect: false,
  disk: 'ok',
  known: [],
} as const;

const open: { close(): Promise<void> }[] = [];

afterEach(async () => {
  for (const one of open.splice(0)) await one.close();
});

async function stations(options: readonly { secret?: Buffer }[]): Promise<[Station, Station]> {
  const [one, two] = [new Station(1), new Station(2)];
  await one.open(options[0]);
  await two.open(options[1]);
  open.push(one.network, two.network);
  return [one, two];
}

function urlsOf(...all: readonly Station[]): Map<number, string> {
  return new Map(all.map((station) => [station.id, station.url]));
}

describe('a peer of a version before 0.9.0', () => {
  const tooOld = [{ code: 'peer_other_version' }];

  it('gets no stream if it gives no challenge', async () => {
    const [one] = await stations([{}, {}]);
    const welcome = WELCOME.replace(/Synod-Challenge.*\r\n/, '');
    const server = new RawServer((socket) => socket.resume().write(welcome));
    one.network.setPeers([{ id: 2, peerUrl: await server.listen() }]);
    open.push(server);
    await until(() => one.troubles.length > 0);
    expect(one.network.warnings()).toMatchObject(tooOld);
    expect(one.changes.filter(({ linked }) => linked)).toEqual([]);
  });

  it('can only be probed from its first status on, until it is upgraded', async () => {
    const [one, two] = await stations([{}, {}]);
    const membership = membershipOf(urlsOf(one, two));
    for (const { network } of [one, two]) network.setMembership(membership);
    await until(() => two.network.isLinked(1));
    two.network.send(1, { ...STATUS, version: '0.7.0' });
    two.network.send(1, heartbeat(1));
    await until(() => one.network.refusals.badVersion === 2);
    one.serveChosen = (_, done) => done({ type: 'trimmed', floor: 1 });
    const request = { epoch: 1, from: 1, maxBytes: 1 };
    expect(await new Promise((done) => two.network.fetchChosen(1, request, done))).toBeUndefined();
    expect(one.network.warnings()).toMatchObject(tooOld);
    const probed = { incarnation: 'e'.repeat(32), version: '0.7.0', clusterId: '', wallMs: 0 };
    two.serveProbe = () => ({ ...probed, disk: 'ok' });
    const at = { id: 2, peerUrl: two.url };
    expect(await new Promise((done) => one.network.probe(at, done))).toMatchObject(probed);

    const upgraded = new Station(2);
    await upgraded.open();
    open.push(upgraded.network);
    upgraded.network.setMembership(membership);
    await until(() => upgraded.network.send(1, STATUS));
    await until(() => one.heard.length > 0);
    expect(one.messages).toEqual([STATUS]);
  });
});

describe('both ends report a peer', () => {
  it('with another secret, before and after genesis', async () => {
    const [one, two] = await stations([{}, { secret: Buffer.from('quite another secret') }]);
    one.network.setMembership(membershipOf(urlsOf(one, two)));
    two.network.setPeers([{ id: 1, peerUrl: one.url }]);
    const what = 'has another secret: start all replicas of the cluster with the same one';
    for (const [here, there] of [
      [one, two],
      [two, one],
    ] as const) {
      await until(() => here.network.warnings().length === 2);
      expect(textsOf(here.network.warnings()).toSorted()).toEqual([
        `a peer at 127.0.0.1 ${what}`,
        `replica ${there.id} at ${there.url} ${what}`,
      ]);
      expect(here.troubles.map(({ isOver }) => isOver)).toEqual([false, false]);
    }
  });

  it('of another cluster, even if the two are linked', async () => {
    const [one, two] = await stations([{}, {}]);
    one.network.setMembership(membershipOf(urlsOf(one, two)));
    two.network.setMembership(membershipOf(urlsOf(one, two), 'd'.repeat(32)));
    await until(() => one.network.isLinked(2) && two.network.isLinked(1));
    expect([one, two].flatMap(({ troubles }) => troubles)).toEqual([]);
    one.network.send(2, heartbeat(1));
    two.network.send(1, heartbeat(1));
    await until(() => one.troubles.length === 1 && two.troubles.length === 1);
    expect(one.troubles[0]?.text).toMatch(
      /^replica 2 at 127\.0\.0\.1 belongs to another cluster: /,
    );
    expect(two.troubles[0]?.text).toMatch(
      /^replica 1 at 127\.0\.0\.1 belongs to another cluster: /,
    );
  });
});

it('a server that is not a peer port is distinguished from a replica', async () => {
  const server = createServer((_request, response) => response.writeHead(404).end('no such page'));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  open.push({ close: () => new Promise((resolve) => server.close(() => resolve())) });
  const address = server.address();
  if (typeof address !== 'object' || address === null) throw new Error('no port');
  const one = new Station(1);
  const peerUrl = `http://127.0.0.1:${address.port}`;
  await one.open({ peers: [{ id: 2, peerUrl }] });
  open.push(one.network);
  await until(() => one.troubles.length === 1);
  expect(one.troubles[0]?.text).toMatch(`replica 2 at ${peerUrl} is not the replica that is `);
});

it.each([
  [400, '{"status":400,"reason":"badVersion"}', 'badVersion'],
  [401, '{"status":401,"reason":"badMac"}', 'badMac'],
  [403, '{"status":401,"reason":"badMac"}', undefined],
  [502, '<html>bad gateway</html>', undefined],
  [404, '', 'noRoute'],
])('a refusal with status %s and body %s is read as %s', (status, body, expected) => {
  expect(refusalIn(status, body)).toBe(expected);
});

/** Warnings whose timers run when the test says so. */
function watched() {
  const news: PeerWarning[] = [];
  const plans = new Set<() => void>();
  const timers = {
    after(delayMs: number, action: () => void) {
      expect(delayMs).toBe(QUIET_MS);
      plans.add(action);
      return () => void plans.delete(action);
    },
  };
  const troubles = new PeerWarnings(timers, (one) => void news.push(one));
  const pass = (): void => {
    const due = [...plans];
    plans.clear();
    for (const action of due) action();
  };
  return { news, pass, plans, troubles };
}

describe('a warning', () => {
  it('is reported once, again after a quarter of an hour, and when it is over', () => {
    const { news, pass, plans, troubles } = watched();
    const quarterOfAnHour = (15 * 60_000) / QUIET_MS;
    for (let period = 0; period < quarterOfAnHour; period += 1) {
      for (let attempt = 0; attempt < 10; attempt += 1) troubles.note('replica 2', 'badMac');
      expect(news).toHaveLength(1);
      pass();
    }
    expect(news.map(({ isOver }) => isOver)).toEqual([false, false]);
    expect(troubles.all).toHaveLength(1);
    pass();
    expect(news.map(({ isOver }) => isOver)).toEqual([false, false, true]);
    expect(troubles.all).toEqual([]);
    expect(plans.size).toBe(0);
  });

  it('is not given for reasons that pass by themselves, and the number of warnings is limited', () => {
    const { news, plans, troubles } = watched();
    for (const reason of ['unavailable', 'tooSlow', 'wrongIncarnation', 'badFrame'] as const) {
      troubles.note('replica 2', reason);
    }
    expect(news).toEqual([]);
    for (let from = 0; from < 1_000; from += 1) troubles.note(`a peer at ${from}`, 'badMac');
    expect(news).toHaveLength(32);
    troubles.close();
    expect(plans.size).toBe(0);
  });
});
