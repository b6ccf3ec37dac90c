/** A link that is cut in one direction loses messages. In both, it behaves like a pulled cable. */
import { afterEach, expect, it } from 'vitest';
import { closeAll, FakePeer, frame, openSetting, type Setting, soon } from './link-kit.ts';

afterEach(closeAll);

function cutBothWays({ links }: Setting): void {
  links.setRules(1, 2, { cut: true });
  links.setRules(2, 1, { cut: true });
}

it('loses messages in one direction only, and passes empty lines that keep the stream alive', async () => {
  const { links, replica, port } = await openSetting();
  const peer = await FakePeer.linked(port, 1, 2);
  const other = await FakePeer.linked(port, 3, 2);
  links.setRules(1, 2, { cut: true });
  peer.say(frame(1, 2, 'accept'));
  peer.say('');
  other.say(frame(3, 2, 'accept'));
  replica.gotOf(0).response.write('\n');
  await soon(() => replica.gotOf(0).pieces.join('').endsWith('}}}\n\n'));
  await soon(() => replica.gotOf(1).pieces.join('').includes('accept'));
  await soon(() => peer.text === '\n');
  expect(replica.gotOf(0).pieces.join('')).not.toContain('accept');

  links.setRules(1, 2, {});
  peer.say(frame(1, 2, 'status'));
  await soon(() => replica.gotOf(0).pieces.join('').includes('status'));
  expect(peer.isClosed).toBe(false);
  expect(links.counts()).toMatchObject({ lost: 1 });
});

it('sends empty lines instead of lost messages', async () => {
  const { links, replica, port } = await openSetting();
  const peer = await FakePeer.linked(port, 1, 2);
  links.setRules(1, 2, { loss: 1 });
  const before = replica.gotOf(0).pieces.length;
  await soon(() => {
    peer.say(frame(1, 2, 'heartbeat'));
    return replica.gotOf(0).pieces.length > before;
  });
  expect(replica.gotOf(0).pieces.slice(before).join('')).toMatch(/^\n+$/);
});

it('loses the hello, but passes the HTTP error of the replica that waits for it', async () => {
  const { links, replica, port } = await openSetting();
  replica.onRequest = () => {};
  links.setRules(1, 2, { cut: true });
  const peer = FakePeer.stream(port, 1, 2);
  await soon(() => replica.got.length === 1);
  const { response } = replica.gotOf(0);
  response.writeHead(408, { connection: 'close' });
  response.end('tooSlow');
  await soon(() => peer.isAnswerWhole);
  expect(peer.answer?.statusCode).toBe(408);
  expect(replica.lines).toEqual([]);
});

it('passes nothing while both directions are cut, closes no connection, and links no new one', async () => {
  const setting = await openSetting();
  const { links, replica, port } = setting;
  const heard: string[] = [];
  links.watch(({ type }) => {
    heard.push(type);
    return 'pass';
  });
  const peer = await FakePeer.linked(port, 1, 2);
  const gone = await FakePeer.linked(port, 1, 2);
  cutBothWays(setting);
  peer.say(frame(1, 2, 'accept'));
  peer.say('');
  gone.outgoing.destroy();
  replica.gotOf(0).response.write('\n');
  const late = FakePeer.stream(port, 1, 2);
  const asking = FakePeer.ask(port, '/paxos/v1/probe', frame(1, 2, 'probe'));
  // When this peer is linked, everything that was sent earlier has arrived.
  const other = await FakePeer.linked(port, 3, 2);
  await soon(() => heard.join() === 'hello,hello,accept,hello,probe,hello');
  other.say(frame(3, 2, 'status'));
  await soon(() => replica.lines.length === 4);
  expect(replica.got).toHaveLength(3);
  expect(replica.got.map(({ isClosed }) => isClosed)).toEqual([false, false, false]);
  expect(replica.gotOf(0).pieces.join('')).toBe(`${frame(1, 2, 'hello')}\n`);
  expect([peer, late, asking].map((one) => one.text + String(one.isClosed))).toEqual(
    Array.from({ length: 3 }, () => 'false'),
  );

  links.heal();
  await soon(() => [peer, late, asking].every((one) => one.isClosed));
  await soon(() => replica.gotOf(0).isClosed && replica.gotOf(1).isClosed);
  expect(other.isClosed).toBe(false);
  await FakePeer.linked(port, 1, 2);
});

it('keeps a connection on which nothing was sent while it was cut', async () => {
  const setting = await openSetting();
  const { links, replica, port } = setting;
  const peer = await FakePeer.linked(port, 1, 2);
  cutBothWays(setting);
  links.setRules(1, 2, {});
  links.setRules(2, 1, {});
  peer.say(frame(1, 2, 'accept'));
  await soon(() => replica.lines.length === 2);
  expect(peer.isClosed).toBe(false);
});

it('hides the end of a replica from its peer until one direction is restored', async () => {
  const setting = await openSetting();
  const { links, replica, port } = setting;
  const peer = await FakePeer.linked(port, 1, 2);
  cutBothWays(setting);
  await replica.close();
  const other = FakePeer.stream(port, 3, 2);
  await soon(() => other.isClosed);
  expect(peer.isClosed).toBe(false);
  links.setRules(2, 1, {});
  await soon(() => peer.isClosed);
});
