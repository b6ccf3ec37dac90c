/** Requests of one frame, with an answer of one frame. */
import { afterEach, expect, it } from 'vitest';
import * as routes from '../../../src/transport/routes.ts';
import { closeAll, FakePeer, frame, openSetting, soon } from './link-kit.ts';

const ASKED = frame(1, 2, 'fetchChosen');
const ANSWER = `${frame(2, 1, 'answer')}\n`;
const PATHS = Object.values(routes).filter((path) =>
  /^\/paxos\/(?!.*(stream|heartbeats)$)/.test(path),
);
const CHOSEN = '/paxos/v1/probe';

afterEach(closeAll);

it('passes the request and the answer unchanged, and shows both to watchers', async () => {
  const { links, replica, port } = await openSetting();
  const seen: string[] = [];
  links.watch(({ from, to, type }) => {
    seen.push(`${from}>${to} ${type}`);
    return 'pass';
  });
  for (const path of PATHS) {
    const peer = FakePeer.ask(port, path, ASKED);
    await soon(() => peer.isAnswerWhole && peer.isClosed);
    expect(peer.text).toBe(ANSWER);
    expect(replica.got.at(-1)?.request.url).toBe(path);
  }
  expect(replica.lines).toEqual(PATHS.map(() => ASKED));
  expect(seen).toEqual(PATHS.flatMap(() => ['1>2 fetchChosen', '2>1 answer']));
});

it('passes an HTTP error even if answers are lost', async () => {
  const { links, replica, port } = await openSetting();
  links.setRules(2, 1, { cut: true });
  replica.onRequest = ({ response }) => {
    response.writeHead(503, { 'retry-after': '1' });
    response.end('{"status":503,"reason":"unavailable"}');
  };
  const peer = FakePeer.ask(port, CHOSEN, ASKED);
  await soon(() => peer.isAnswerWhole);
  expect(peer.answer?.statusCode).toBe(503);
  expect(peer.answer?.headers['retry-after']).toBe('1');
  expect(peer.text).toBe('{"status":503,"reason":"unavailable"}');
});

it('closes both connections when one of them breaks', async () => {
  const { replica, port } = await openSetting();
  replica.onRequest = ({ response }) => void response.destroy();
  const broken = FakePeer.ask(port, CHOSEN, ASKED);
  await soon(() => broken.isClosed);
  expect(broken.answer).toBeUndefined();
  replica.onRequest = () => {};
  const leaving = FakePeer.ask(port, CHOSEN, ASKED);
  await soon(() => replica.got.length === 2);
  leaving.outgoing.destroy();
  await soon(() => replica.gotOf(1).isClosed);
});

it('loses a request silently, and closes its connection when the links heal', async () => {
  const { links, replica, port } = await openSetting();
  links.setRules(1, 2, { loss: 1 });
  const peer = FakePeer.ask(port, CHOSEN, ASKED);
  const gone = FakePeer.ask(port, CHOSEN, ASKED);
  await soon(() => links.counts()['lost'] === 2);
  gone.outgoing.destroy();
  await soon(() => gone.isClosed);
  expect([replica.got.length, peer.isClosed]).toEqual([0, false]);
  links.heal();
  await soon(() => peer.isClosed);
});

it('loses an answer silently', async () => {
  const { links, replica, port } = await openSetting();
  links.setRules(2, 1, { cut: true });
  const peer = FakePeer.ask(port, CHOSEN, ASKED);
  await soon(() => links.counts()['lost'] === 1);
  expect([replica.lines, peer.isClosed, peer.text]).toEqual([[ASKED], false, '']);
});

it('sends a repeated request twice, and returns the first answer', async () => {
  const { links, replica, port } = await openSetting();
  links.setRules(1, 2, { duplication: 1 });
  const peer = FakePeer.ask(port, CHOSEN, ASKED);
  await soon(() => peer.isAnswerWhole && links.counts()['repeated'] === 1);
  await soon(() => replica.lines.length === 2);
  expect(peer.text).toBe(ANSWER);
});

it('sends a late copy of a request after its peer has gone', async () => {
  const { links, replica, port } = await openSetting();
  links.setRules(1, 2, { duplication: 1, copies: { most: 1, lateMs: 300 } });
  const count = 10;
  const peers = Array.from({ length: count }, () => FakePeer.ask(port, CHOSEN, ASKED));
  await soon(() => peers.every((peer) => peer.isClosed && peer.isAnswerWhole));
  await soon(() => replica.lines.length === 2 * count);
  expect(links.counts()['repeated']).toBe(count);
});

it('delays the request and the answer, and sends them byte by byte', async () => {
  const { links, replica, port } = await openSetting();
  links.setRules(1, 2, { byteByByte: true, delayMs: [10, 20] });
  links.setRules(2, 1, { byteByByte: true, delayMs: [10, 20] });
  const peer = FakePeer.ask(port, CHOSEN, ASKED);
  await soon(() => peer.isAnswerWhole);
  expect(links.counts()).toMatchObject({ passed: 2, delayed: 2 });
  expect(replica.lines).toEqual([ASKED]);
  expect(replica.gotOf(0).pieces.length).toBeGreaterThan(10);
  expect(peer.text).toBe(ANSWER);
});

it('damages the request and the answer', async () => {
  const { links, replica, port } = await openSetting();
  links.setRules(1, 2, { corruption: 1 });
  links.setRules(2, 1, { corruption: 1 });
  const peer = FakePeer.ask(port, CHOSEN, ASKED);
  await soon(() => peer.isAnswerWhole);
  expect(links.counts()).toMatchObject({ passed: 2, damaged: 2 });
  expect(replica.lines).toHaveLength(1);
  expect(replica.lines).not.toEqual([ASKED]);
  expect(peer.text).toMatch(/^[^\n]+\n$/);
  expect(peer.text).not.toBe(ANSWER);
});

it('loses an answer while both directions are cut, and closes the connection afterwards', async () => {
  const { links, replica, port } = await openSetting();
  replica.onRequest = () => {};
  const peer = FakePeer.ask(port, CHOSEN, ASKED);
  await soon(() => replica.lines.length === 1);
  links.setRules(1, 2, { cut: true });
  links.setRules(2, 1, { cut: true });
  replica.gotOf(0).response.end(ANSWER);
  await soon(() => links.counts()['lost'] === 1);
  expect(peer.isClosed).toBe(false);
  links.setRules(1, 2, {});
  await soon(() => peer.isClosed);
  expect(peer.answer).toBeUndefined();
});
