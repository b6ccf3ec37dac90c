/** Frames are recorded on the links between real peer ports, and sent again. */
import { fail } from 'node:assert';
import { Buffer } from 'node:buffer';
import { expect, onTestFinished, test } from 'vitest';
import { Links } from '../../src/dev/links/links.ts';
import { notice, refusal } from '../../src/notices/notice.ts';
import { MEMBERSHIP } from '../../src/transport/messages/membership-messages.ts';
import { REMEMBERED_RUNS, REMEMBERED_SERIALS } from '../../src/transport/replay-rules.ts';
import * as routes from '../../src/transport/routes.ts';
import { until } from '../support/until.ts';
import { Cluster, heartbeat, membershipOf, Station } from './network-kit.ts';
import { postFrame, signerOf } from './raw-peer.ts';

const REQUEST = { order: { type: 'remove', id: 3 }, dryRun: false, remainingMs: 1_000 } as const;
const SERVED = refusal(notice('change_overtaken'));
const IN_BALLOT = { epoch: 1, ballot: { round: 1, leader: 1 } };
const HAND_OVER = { type: 'handOver', ...IN_BALLOT, to: 3 } as const;
const TAKE_OVER = { type: 'takeOver', ...IN_BALLOT, chosenUpTo: 0 } as const;
const host = '127.0.0.1';

/** Three stations. What station 1 sends to station 2 is recorded. */
async function recording() {
  const stations = [new Station(1), new Station(2), new Station(3)] as const;
  const [sender, receiver, third] = stations;
  for (const station of stations) await station.open();
  const targets = stations.map(({ id, network }) => ({ id, host, port: network.port }));
  const links = await Links.open({ host, targets });
  const urls = new Map(stations.map(({ id }) => [id, `http://${host}:${links.portTo(id)}`]));
  const membership = membershipOf(urls);
  const cluster = new Cluster(stations, membership);
  onTestFinished(() => cluster.close().then(() => links.close()));
  const lines = new Map<string, Buffer>();
  links.watch(({ from, line, to, type }) => {
    if (from === 1 && to === 2) lines.set(type, Buffer.from(line));
    return 'pass';
  });
  const served: unknown[] = [];
  receiver.serveMembershipRequest = (request, done) => {
    served.push(request);
    done(SERVED);
  };
  for (const { network } of stations) network.setMembership(membership);
  await cluster.linked();
  const last = (type: string): Buffer => lines.get(type) ?? fail(`no ${type}`);
  const order = () => new Promise((done) => sender.network.sendMembershipRequest(2, REQUEST, done));
  const post = (line: Buffer, path = routes.MEMBERSHIP_PATH) => postFrame(receiver.url, path, line);
  async function restart(station: Station): Promise<void> {
    const { port } = station.network;
    await station.network.close();
    await until(() => stations.every(({ network }) => !network.isLinked(station.id)));
    await station.open({ port });
    station.network.setMembership(membership);
    await cluster.linked();
  }
  return { sender, receiver, third, links, membership, served, last, order, post, restart };
}

test('an order is executed once', async () => {
  const { last, order, post, receiver, restart, sender, served, third } = await recording();
  expect(await order()).toEqual(SERVED);
  const line = last('order');
  expect(await post(line)).toBe('replayed');
  expect(await postFrame(third.url, routes.MEMBERSHIP_PATH, line)).toBe('wrongDestination');
  await restart(sender);
  expect(await post(line)).toBe('replayed');
  await restart(receiver);
  expect(await post(line)).toBe('wrongChallenge');
  expect(receiver.network.refusals).toEqual({});
  expect(served).toHaveLength(1);
  expect(await order()).toEqual(SERVED);
});

test('an order without a challenge is refused', async () => {
  const { membership, post } = await recording();
  const body = Buffer.from(MEMBERSHIP.encodeRequest('9'.repeat(32), REQUEST));
  const line = signerOf(1, membership).signBody(2, 'order', body).subarray(0, -1);
  expect(await post(line)).toBe('wrongChallenge');
});

test('no recorded frame opens a stream, which would end the real one', async () => {
  const { last, post, receiver, sender } = await recording();
  sender.network.send(2, heartbeat(1));
  await until(() => receiver.heard.length === 1);
  for (const path of [routes.STREAM_PATH, routes.HEARTBEATS_PATH]) {
    expect(await post(last('hello'), path)).toBe('replayed');
    expect(await post(last('heartbeat'), path)).toBe('wrongChallenge');
  }
  expect(receiver.links.toSorted()).toEqual(['+1', '+3']);
  expect(receiver.heard).toHaveLength(1);
});

test.for([HAND_OVER, TAKE_OVER])('a $type is not repeated on its own stream', async (message) => {
  const { last, links, receiver, sender } = await recording();
  sender.network.send(2, message);
  await until(() => receiver.heard.length === 1);
  expect(links.inject(1, 2, last(message.type))).toBe(true);
  for (const next of [message, heartbeat(1)]) sender.network.send(2, next);
  await until(() => receiver.messages.at(-1)?.type === 'heartbeat');
  expect(receiver.messages).toEqual([message, message, heartbeat(1)]);
  expect(receiver.network.refusals).toEqual({ replayed: 1 });
});

test('a recorded fetch gets no data', async () => {
  const { last, post, sender } = await recording();
  const chunks = { epoch: 1, above: 0, id: '', index: 0, after: Buffer.of(), maxBytes: 1 };
  const { network } = sender;
  await new Promise((done) => network.fetchChosen(2, { epoch: 1, from: 1, maxBytes: 1 }, done));
  await new Promise((done) => network.fetchSnapshot(2, chunks, done));
  expect(await post(last('fetchChosen'), routes.CHOSEN_STREAM_PATH)).toBe('replayed');
  expect(await post(last('fetchSnapshot'), routes.SNAPSHOT_STREAM_PATH)).toBe('replayed');
});

test('an order gets its response although the link duplicates it', async () => {
  const { links, order, receiver } = await recording();
  const waiting: (() => void)[] = [];
  receiver.serveMembershipRequest = (_, done) => void waiting.push(() => done(SERVED));
  links.setRules(1, 2, { duplication: 1 });
  const outcome = order();
  await until(() => receiver.network.refusals.replayed === 1);
  for (const respond of waiting) respond();
  expect(await outcome).toEqual(SERVED);
});

test('an order stays used up when the receiver forgets its serial, and then its run', async () => {
  const { last, order, post, receiver, restart, sender } = await recording();
  await order();
  const line = last('order');
  for (let n = 0; n < 2 * REMEMBERED_SERIALS; n += 1) sender.network.send(2, HAND_OVER);
  await until(() => receiver.heard.length === 2 * REMEMBERED_SERIALS);
  expect(await post(line)).toBe('replayed');
  for (let n = 0; n <= REMEMBERED_RUNS; n += 1) {
    await restart(sender);
    expect(await order()).toEqual(SERVED);
  }
  expect(await post(line)).toBe('wrongChallenge');
});

test('an empty replica needs the challenge too', async () => {
  const { membership, post } = await recording();
  const hello = signerOf(1, membership, { life: 2 }).sign(2, { type: 'hello' });
  expect(await post(hello.subarray(0, -1), routes.STREAM_PATH)).toBe('wrongChallenge');
});
