/** Heartbeats overtake large messages on a slow link, from level 4 on. */
import { Buffer } from 'node:buffer';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Links } from '../../src/dev/links/links.ts';
import { HeartbeatLane } from '../../src/transport/heartbeat-lane.ts';
import { accept, heartbeat, membershipOf, Station } from './network-kit.ts';
import { until } from '../support/until.ts';

const LARGE = Buffer.alloc(1_000_000);

/** Two replicas that reach each other through the links. */
async function linkedPair() {
  const [sender, receiver] = [new Station(1), new Station(2)];
  await Promise.all([sender.open(), receiver.open()]);
  const host = '127.0.0.1';
  const targets = [sender, receiver].map(({ id, network }) => ({ id, host, port: network.port }));
  const links = await Links.open({ host, targets });
  onTestFinished(async () => {
    await Promise.all([sender.network.close(), receiver.network.close()]);
    await links.close();
  });
  const urls = new Map([1, 2].map((id) => [id, `http://${host}:${links.portTo(id)}`]));
  for (const { network } of [sender, receiver]) {
    network.setMembership(membershipOf(urls));
  }
  await until(() => sender.network.isLinked(2));
  const types = (): string[] => receiver.messages.map(({ type }) => type);
  return { links, sender, receiver, types };
}

test('a heartbeat arrives before the proposal that fills the link', async () => {
  const { links, receiver, sender, types } = await linkedPair();
  links.setRules(1, 2, { bytesPerSecond: 50_000 });
  sender.network.send(2, accept(1, LARGE));
  await until(() => sender.network.send(2, heartbeat(0)) && types().length > 0);
  expect(types()).not.toContain('accept');
  expect(receiver.links).toEqual(['+1']);
  links.heal();
  await until(() => types().includes('accept'));
});

test('after small messages, each heartbeat is sent once and in order', async () => {
  const { receiver, sender } = await linkedPair();
  const sent = [
    accept(1, Buffer.alloc(100)),
    ...Array.from({ length: 30 }, (__, slot) => heartbeat(slot)),
  ];
  for (const [index, message] of sent.entries()) {
    sender.network.send(2, message);
    await until(() => receiver.messages.length > index);
  }
  expect(receiver.messages.slice(1)).toEqual(sent.slice(1));
});

test('the end of the sender is reported once', async () => {
  const { receiver, sender, types } = await linkedPair();
  sender.network.send(2, accept(1, LARGE));
  let sent = 1;
  await until(() => {
    if (types().length > sent) return true;
    sent += Number(sender.network.send(2, heartbeat(0)));
    return false;
  });
  await sender.network.close();
  await until(() => receiver.links.length > 1);
  expect(receiver.links).toEqual(['+1', '-1']);
});

test('a message that waits for the next turn because it is long is not overtaken', async () => {
  const { sender, types } = await linkedPair();
  sender.network.send(2, accept(1, Buffer.alloc(2_000_000)));
  sender.network.send(2, { type: 'epochEnded', epoch: 1, slot: 1 });
  await until(() => types().length === 2);
  expect(types()).toEqual(['accept', 'epochEnded']);
});

test('the answer to a read arrives before the proposal that fills the link', async () => {
  const { links, sender, types } = await linkedPair();
  links.setRules(1, 2, { bytesPerSecond: 50_000 });
  sender.network.send(2, accept(1, LARGE));
  const ballot = { round: 1, leader: 1 };
  const answer = { type: 'readIndexed', epoch: 1, ballot, nonce: 7, readIndex: 1 } as const;
  await until(() => sender.network.send(2, answer) && types().length > 0);
  expect(types()).not.toContain('accept');
  links.heal();
});

test.for([
  { sent: [1, 2], vote: { slot: 2 }, isCopied: false, when: 'the vote for the last proposal' },
  { sent: [1, 2], vote: { slot: 1 }, isCopied: true, when: 'a vote for an earlier one' },
  { sent: [1, 1], vote: { slot: 1 }, isCopied: true, when: 'a vote for one that was repeated' },
  { sent: [1, 2, 1], vote: { slot: 2 }, isCopied: true, when: 'a vote before a repetition' },
  { sent: [1], vote: { slot: 1, epoch: 2 }, isCopied: true, when: 'a vote in another epoch' },
])('after $when, heartbeats are copied: $isCopied', async ({ isCopied, sent, vote }) => {
  const { receiver, sender, types } = await linkedPair();
  for (const slot of sent) sender.network.send(2, accept(slot, LARGE));
  // The second stream is open once a heartbeat has arrived twice.
  let beats = 0;
  await until(() => {
    if (types().length > sent.length + beats) return true;
    beats += Number(sender.network.send(2, heartbeat(0)));
    return false;
  });
  await until(() => receiver.network.isLinked(1));
  receiver.network.send(1, {
    type: 'accepted',
    epoch: 1,
    ballot: { round: 1, leader: 1 },
    ...vote,
  });
  await until(() => sender.messages.length > 0);
  const copies = vi.spyOn(HeartbeatLane.prototype, 'accompany');
  onTestFinished(() => copies.mockRestore());
  sender.network.send(2, heartbeat(0));
  await until(() => copies.mock.results.length > 0);
  expect(copies).toHaveLastReturnedWith(isCopied);
});
