/** Links to peers that are slow, silent, gone or refuse. */
import { Buffer } from 'node:buffer';
import { lookup } from 'node:dns';
import type { Socket } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { PeerLink } from '../../src/transport/peer-link.ts';
import { DEFAULT_LIMITS } from '../../src/transport/limits.ts';
import { SYSTEM_TIMERS, type Timers } from '../../src/transport/timers.ts';
import { accept, heartbeat, membershipOf, Station } from './network-kit.ts';
import { until } from '../support/until.ts';
import { afterSteps } from '../support/fake-clock.ts';
import { challenged, chunk, signerOf, RawClient, RawServer, WELCOME } from './raw-peer.ts';

const open: { close(): Promise<void> }[] = [];

afterEach(async () => {
  for (const one of open.splice(0).toReversed()) await one.close();
});

/** Accepts a stream like a peer, and then does with its socket what the test says. */
async function rawServer(onTaken: (socket: Socket) => void): Promise<[RawServer, string]> {
  const server = new RawServer((socket) => {
    socket.once('data', () => {
      socket.write(WELCOME);
      onTaken(socket);
    });
  });
  const url = await server.listen();
  open.push(server);
  return [server, url];
}

/** Station 1, with a healthy peer 2 and whatever answers at `url` as peer 3. */
async function withPeer3(url: string, limits = {}): Promise<[Station, Station]> {
  const [one, two] = [new Station(1), new Station(2)];
  for (const station of [one, two]) {
    await station.open({ limits, timers: { after: afterSteps } });
    open.push(station.network);
  }
  const urls = new Map([
    [1, one.url],
    [2, two.url],
    [3, url],
  ]);
  one.network.setMembership(membershipOf(urls));
  urls.delete(3);
  two.network.setMembership(membershipOf(urls));
  await until(() => one.network.isLinked(2));
  return [one, two];
}

function keepAlive(socket: Socket): void {
  const timer = setInterval(() => socket.write(chunk('\n')), 10);
  socket.on('close', () => clearInterval(timer));
}

describe('a peer that does not read', () => {
  const limits = {
    queueBytes: 1024 * 1024,
    queueMessages: 2_000,
    keepAliveMs: 20,
    silentPeriods: 50,
  };
  /** The most that the kernel buffers for a socket on loopback. */
  const KERNEL_BYTES = 16 * 1024 * 1024;

  it('is sent a limited amount, delays nobody, and later receives all of it', async () => {
    let received = Buffer.alloc(0);
    let reader: Socket | undefined;
    const [, url] = await rawServer((socket) => {
      socket.pause();
      keepAlive(socket);
      reader = socket;
    });
    const [one, two] = await withPeer3(url, limits);
    await until(() => one.network.isLinked(3));

    const bytes = Buffer.alloc(50_000, 3);
    let taken = 0;
    const lineBytes = signerOf(1, membershipOf(new Map([[3, url]]))).sign(
      3,
      accept(1, bytes),
    ).length;
    const deadline = performance.now() + 5_000;
    while (performance.now() < deadline) {
      if (one.network.send(3, accept(taken + 1, bytes))) taken += 1;
      else if (taken * lineBytes > limits.queueBytes) break;
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(one.network.send(3, accept(taken + 1, bytes))).toBe(false);
    expect(taken * lineBytes).toBeGreaterThan(limits.queueBytes);
    expect(taken * lineBytes).toBeLessThan(limits.queueBytes + KERNEL_BYTES);

    for (let slot = 1; slot <= 100; slot += 1) one.network.send(2, heartbeat(slot));
    await until(() => two.heard.length === 100);

    const pieces: Buffer[] = [];
    let length = 0;
    reader?.on('data', (piece: Buffer) => {
      pieces.push(piece);
      length += piece.length;
    });
    reader?.resume();
    await until(() => length > taken * lineBytes && one.network.send(3, heartbeat(7)));
    await until(() => {
      received = Buffer.concat(pieces);
      return received.includes('"chosenUpTo":7}');
    });
    const slots = [...received.toString('latin1').matchAll(/"slot":(\d+)/g)].map((m) =>
      Number(m[1]),
    );
    expect(slots).toEqual(Array.from({ length: taken }, (_, index) => index + 1));
  });

  it('is sent a limited number of messages, however small', async () => {
    const [, url] = await rawServer((socket) => {
      socket.pause();
      keepAlive(socket);
    });
    const [one] = await withPeer3(url, limits);
    await until(() => one.network.isLinked(3));
    let taken = 0;
    while (one.network.send(3, heartbeat(taken))) taken += 1;
    expect(taken).toBe(limits.queueMessages);
  });
});

describe('a peer that goes silent without closing', () => {
  const limits = { keepAliveMs: 20, silentPeriods: 3, handshakeMs: 100 };

  it('is noticed by the replica that sends to it', async () => {
    let takes = 0;
    const [, url] = await rawServer(() => void (takes += 1));
    const [one] = await withPeer3(url, limits);
    await until(() => takes > 0 && one.network.isLinked(3));
    await until(() => !one.network.isLinked(3));
    await until(() => takes >= 2);
    expect(one.changes.map(({ why }) => why)).toContain('the peer is silent');
  });

  it('is noticed by the replica that receives from it', async () => {
    const [one] = await withPeer3('http://127.0.0.1:9', limits);
    const membership = membershipOf(
      new Map([
        [1, one.url],
        [3, 'http://127.0.0.1:9'],
      ]),
    );
    const signer = await challenged(signerOf(3, membership), one);
    const client = RawClient.stream(one.network.port, signer.sign(1, { type: 'hello' }));
    await until(() => one.links.includes('+3'));
    await until(() => one.links.includes('-3'));
    await client.closed;
    expect(client.status).toBe(200);
  });

  it('is not confused with a peer that has nothing to send', async () => {
    const [one, two] = await withPeer3('http://127.0.0.1:9', limits);
    await until(() => two.network.isLinked(1) && one.links.includes('+2'));
    await new Promise<void>((resolve) => afterSteps(10 * limits.keepAliveMs, resolve));
    expect(one.changes.filter(({ peer, linked }) => peer === 2 && !linked)).toEqual([]);
    expect(one.network.isLinked(2)).toBe(true);
  });

  it('before it has answered is abandoned', async () => {
    const silent = new RawServer(() => {});
    const url = await silent.listen();
    open.push(silent);
    const [one] = await withPeer3(url, limits);
    await until(() => silent.sockets.length >= 2);
    expect(one.network.send(3, heartbeat(1))).toBe(false);
    expect(one.changes.map(({ why }) => why)).toContain('no response in time');
  });
});

describe('a peer that refuses', () => {
  it('is tried again, and its reason is reported', async () => {
    const stranger = new Station(3);
    await stranger.open();
    open.push(stranger.network);
    stranger.network.setMembership(membershipOf(new Map([[3, stranger.url]])));
    const [one] = await withPeer3(stranger.url);
    await until(() => (stranger.network.refusals.unknownSender ?? 0) >= 2);
    const told = one.changes.filter(({ peer }) => peer === 3);
    expect(told).toHaveLength(1);
    expect(told[0]?.why).toMatch(/^refused: 403 .*unknownSender/);
  });
});

/** Timers that run when the test says so. */
class HandTimers implements Timers {
  readonly plans: { delayMs: number; action: () => void }[] = [];

  after(delayMs: number, action: () => void): () => void {
    const plan = { delayMs, action };
    this.plans.push(plan);
    return () => {
      const at = this.plans.indexOf(plan);
      if (at !== -1) this.plans.splice(at, 1);
    };
  }
}

describe('a peer that is down', () => {
  it.each([
    [0, [25, 50, 100, 200, 400, 500, 500]],
    [0.999_999, [50, 100, 200, 400, 800, 1_000, 1_000]],
  ])(
    'is tried again after a delay that doubles, with the random number %s',
    async (random, expected) => {
      const timers = new HandTimers();
      const link = new PeerLink({
        peerUrl: 'http://127.0.0.1:9',
        makeHello: () => Buffer.from('hello\n'),
        limits: DEFAULT_LIMITS,
        timers,
        lookup,
        random: () => random,
        onRefused: () => {},
        onTrouble: () => {},
        onChange: () => {},
      });
      const delays: number[] = [];
      for (const _ of expected) {
        await until(
          () =>
            timers.plans.length === 1 && timers.plans[0]?.delayMs !== DEFAULT_LIMITS.handshakeMs,
        );
        const [plan] = timers.plans.splice(0);
        delays.push(Math.round(plan?.delayMs ?? 0));
        plan?.action();
      }
      expect(delays).toEqual(expected);
      await new Promise<void>((resolve) => link.close(resolve));
      expect(timers.plans).toEqual([]);
    },
  );

  it('is tried again soon if it was there for a while', async () => {
    const [server, url] = await rawServer(keepAlive);
    const limits = { ...DEFAULT_LIMITS, maxBackOffMs: 60, minBackOffMs: 20 };
    const changes: boolean[] = [];
    const link = new PeerLink({
      peerUrl: url,
      makeHello: () => Buffer.from('hello\n'),
      limits,
      timers: SYSTEM_TIMERS,
      lookup,
      random: () => 0,
      onRefused: () => {},
      onTrouble: () => {},
      onChange: (linked) => void changes.push(linked),
    });
    for (let round = 1; round <= 3; round += 1) {
      await until(() => link.isLinked);
      server.sockets.at(-1)?.destroy();
      await until(() => changes.length >= 2 * round);
    }
    expect(changes).toEqual([true, false, true, false, true, false]);
    await new Promise<void>((resolve) => link.close(resolve));
  });
});

it('connects at once to a peer that has come back and opened its stream to us', async () => {
  const patient = { minBackOffMs: 60_000, maxBackOffMs: 60_000 };
  const [one, two] = [new Station(1), new Station(2)];
  await one.open({ limits: patient });
  open.push(one.network);
  await two.open();
  const { port } = two.network;
  const urls = new Map([
    [1, one.url],
    [2, two.url],
  ]);
  await two.network.close();
  one.network.setMembership(membershipOf(urls));
  await two.open({ port, limits: patient });
  open.push(two.network);
  two.network.setMembership(membershipOf(urls));
  await until(() => one.network.isLinked(2));
  expect(one.network.isLinked(2)).toBe(true);
});
