/** The effect of link rules on the messages of a stream. */
import { Buffer } from 'node:buffer';
import { afterEach, expect, it } from 'vitest';
import type { LinkRules } from '../../../src/dev/links/fault-table.ts';
import { useSteppedClock } from '../../support/fake-clock.ts';
import { closeAll, FakePeer, frame, openSetting, type Setting, soon } from './link-kit.ts';

afterEach(closeAll);

interface Spoken extends Setting {
  readonly peer: FakePeer;
  /** The numbers of the messages that arrived, in order, without the hello. */
  readonly numbers: () => readonly number[];
}

async function speak(rules: LinkRules): Promise<Spoken> {
  const setting = await openSetting();
  const peer = await FakePeer.linked(setting.port, 1, 2);
  setting.links.setRules(1, 2, rules);
  const numbers = (): readonly number[] =>
    setting.replica.lines
      .filter((line) => !line.includes('hello'))
      .map((line) => Number(/"more":"([0-9]+)"/.exec(line)?.[1]));
  return { ...setting, peer, numbers };
}

function say(peer: FakePeer, count: number): readonly number[] {
  const numbers = Array.from({ length: count }, (_, n) => n);
  for (const n of numbers) peer.say(frame(1, 2, 'accept', String(n)));
  return numbers;
}

it('loses the given share of messages, and keeps the others in order', async () => {
  const { links, peer, numbers } = await speak({ loss: 0.3 });
  say(peer, 1_000);
  await soon(() => (links.counts()['passed'] ?? 0) + (links.counts()['lost'] ?? 0) === 1_001);
  await soon(() => numbers().length + 1 === links.counts()['passed']);
  expect(links.counts()['lost']).toBeGreaterThan(200);
  expect(links.counts()['lost']).toBeLessThan(400);
  expect(numbers()).toEqual(numbers().toSorted((a, b) => a - b));
});

it('delays messages, and keeps them in order', async () => {
  const { links, peer, numbers } = await speak({ delayMs: [20, 60] });
  const started = performance.now();
  const said = say(peer, 50);
  await soon(() => numbers().length === 50);
  expect(performance.now() - started).toBeGreaterThan(19);
  expect(numbers()).toEqual(said);
  expect(links.counts()).toMatchObject({ delayed: 50, passed: 51, lost: 0 });
});

it('keeps the latency of healthy links at heal', async () => {
  const { links, peer, numbers } = await speak({});
  links.latencyMs = 60_000;
  links.heal();
  say(peer, 3);
  await soon(() => links.counts()['delayed'] === 3);
  expect(numbers()).toEqual([]);
});

it('lets messages overtake each other if the rules allow it', async () => {
  const { peer, numbers } = await speak({ delayMs: [0, 60], reorder: true });
  const said = say(peer, 50);
  await soon(() => numbers().length === 50);
  expect(numbers()).not.toEqual(said);
  expect(numbers().toSorted((a, b) => a - b)).toEqual(said);
});

it('keeps the delay of queued messages when the rules change, and sends them all at heal', async () => {
  const { links, peer, numbers } = await speak({ delayMs: [60_000, 60_000] });
  say(peer, 3);
  await soon(() => links.counts()['delayed'] === 3);
  links.setRules(1, 2, {});
  expect(links.rulesOf(1, 2)).toEqual({});
  peer.say(frame(1, 2, 'accept', '3'));
  await soon(() => links.counts()['delayed'] === 4);
  expect(numbers()).toEqual([]);
  links.heal();
  await soon(() => numbers().join() === '0,1,2,3');
});

it('ends a stream only after its last delayed message', async () => {
  const { replica, peer, numbers } = await speak({ delayMs: [30, 30] });
  say(peer, 2);
  peer.outgoing.end();
  await soon(() => replica.gotOf(0).request.complete);
  expect(numbers()).toEqual([0, 1]);
});

it('repeats messages, up to the given number of copies', async () => {
  const { links, peer, numbers } = await speak({
    duplication: 1,
    copies: { most: 3, lateMs: 20 },
  });
  say(peer, 40);
  await soon(() => numbers().length === 41 - 1 + (links.counts()['repeated'] ?? 0));
  const times = Array.from({ length: 40 }, (_, n) => numbers().filter((one) => one === n).length);
  await soon(() => links.counts()['passed'] === 41);
  expect(Math.min(...times)).toBeGreaterThan(0);
  expect(Math.max(...times)).toBeLessThan(5);
});

it('sends a late copy on a later stream', async () => {
  useSteppedClock();
  const { links, replica, port, peer } = await speak({
    duplication: 1,
    copies: { most: 1, lateMs: 400 },
  });
  say(peer, 30);
  await soon(() => links.counts()['passed'] === 31);
  peer.outgoing.destroy();
  links.setRules(1, 2, {});
  await FakePeer.linked(port, 1, 2);
  await soon(() => (links.counts()['repeated'] ?? 0) + (links.counts()['lost'] ?? 0) === 30);
  const later = replica.gotOf(1).pieces.join('');
  expect(later).toContain('accept');
  expect(later.startsWith(frame(1, 2, 'hello'))).toBe(true);
});

it('damages messages, each of which stays a single line', async () => {
  const { links, replica, peer } = await speak({ corruption: 0.5 });
  const count = 200;
  say(peer, count);
  await soon(() => replica.lines.length === count + 1);
  const whole = new Set(Array.from({ length: count }, (_, n) => frame(1, 2, 'accept', String(n))));
  const damaged = replica.lines.slice(1).filter((line) => !whole.has(line));
  expect(damaged).toHaveLength(links.counts()['damaged'] ?? 0);
  expect(damaged.length).toBeGreaterThan(50);
  expect(damaged.length).toBeLessThan(150);
});

it('limits the bandwidth, and drops messages that would wait too long', async () => {
  const { links, peer, numbers } = await speak({ bytesPerSecond: 10_000 });
  const started = performance.now();
  const said = say(peer, 5);
  await soon(() => numbers().length === 5);
  const seconds = (5 * (frame(1, 2, 'accept', '0').length + 1)) / 10_000;
  expect(performance.now() - started).toBeGreaterThan(seconds * 1_000 - 1);
  expect(numbers()).toEqual(said);
  links.setRules(1, 2, { bytesPerSecond: 1 });
  say(peer, 2);
  await soon(() => links.counts()['droppedForLimit'] === 2);
});

it('splits a message between all its bytes', async () => {
  const { links, replica, peer, numbers } = await speak({ byteByByte: true });
  say(peer, 2);
  await soon(() => numbers().length === 2);
  expect(new Set(replica.chunks.slice(1).map((chunk) => chunk.length))).toEqual(new Set([1]));

  const long = frame(1, 2, 'accept', '7'.repeat(10_000));
  peer.say(long);
  await soon(() => replica.lines.includes(long));
  links.setRules(1, 2, {});
  peer.say(frame(1, 2, 'accept', '8'));
  await soon(() => numbers().at(-1) === 8);
});

it('splits the first message of a stream, too', async () => {
  const { links, replica, port } = await openSetting();
  links.setRules(1, 2, { byteByByte: true });
  await FakePeer.linked(port, 1, 2);
  const hello = `${frame(1, 2, 'hello')}\n`;
  await soon(() => replica.gotOf(0).pieces.join('') === hello);
  expect(replica.chunks).toEqual(hello.split(''));
});

it('a split message does not overtake a whole one', async () => {
  const { links, numbers } = await speak({});
  links.inject(1, 2, Buffer.from(frame(1, 2, 'accept', '1')));
  links.setRules(1, 2, { byteByByte: true });
  links.inject(1, 2, Buffer.from(frame(1, 2, 'accept', '2')));
  await soon(() => numbers().length === 2);
  expect(numbers()).toEqual([1, 2]);
});

it('loses delayed messages that are due while the link is cut', async () => {
  const { links, peer, numbers } = await speak({ delayMs: [20, 20] });
  say(peer, 2);
  await soon(() => links.counts()['delayed'] === 2);
  links.setRules(1, 2, { cut: true });
  await soon(() => links.counts()['lost'] === 2);
  expect(numbers()).toEqual([]);
});

it('shows each message to watchers, which may lose it', async () => {
  const { links, peer, numbers } = await speak({});
  const seen: string[] = [];
  const stop = links.watch(({ from, to, type, line }) => {
    seen.push(`${from}>${to} ${type}`);
    return line.includes('"1"') ? 'lose' : 'pass';
  });
  say(peer, 3);
  peer.say('');
  await soon(() => numbers().length === 2);
  expect(numbers()).toEqual([0, 2]);
  expect(seen).toEqual(['1>2 accept', '1>2 accept', '1>2 accept']);
  stop();
  peer.say(frame(1, 2, 'accept', '1'));
  await soon(() => numbers().length === 3);
  expect(seen).toHaveLength(3);
});

it('injects a line into an open stream, and applies the rules to it', async () => {
  const { links, replica, peer, port } = await speak({});
  expect(links.inject(2, 1, Buffer.from('x'))).toBe(false);
  expect(links.inject(1, 2, Buffer.from('not a frame'))).toBe(true);
  await soon(() => replica.lines.includes('not a frame'));
  links.setRules(1, 2, { cut: true });
  expect(links.inject(1, 2, Buffer.from('lost'))).toBe(true);
  links.setRules(1, 2, {});
  expect(() => links.inject(1, 2, Buffer.from('two\nlines'))).toThrow('more than one line');
  peer.outgoing.destroy();
  await soon(() => !links.inject(1, 2, Buffer.from('late')));
  await FakePeer.linked(port, 1, 2);
  expect(replica.lines).not.toContain('lost');
});
