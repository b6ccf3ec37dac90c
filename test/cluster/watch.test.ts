/**
 * Watches while replicas are killed. A client that resumes after the last event it received gets
 * every change exactly once and in order. So its events add up to the content of the store.
 */
import { get, type ClientRequest } from 'node:http';
import { expect, it, onTestFinished } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { ClientLoad } from '../support/client-load.ts';
import { caughtUp, clientsOf, startCluster } from '../support/cluster.ts';

const OPERATIONS = 300;
const WATCHERS = 6;
const LIMIT_MS = 30_000;

interface WatchEvent {
  readonly event: string;
  readonly revision: number;
  readonly key: string;
  readonly value: string;
}

interface Listed {
  readonly items: readonly WatchEvent[];
  readonly next: string | null;
  readonly revision: number;
}

/** Reads events, and reconnects to the next replica whenever a stream ends. */
class Watching {
  readonly events: WatchEvent[] = [];
  /** The last revision that was received completely. The next stream begins after it. */
  upTo = 0;
  resumed = 0;
  readonly #urls: readonly string[];
  #at: number;
  #request: ClientRequest | undefined;
  #isStopped = false;

  constructor(urls: readonly string[], first: number) {
    this.#urls = urls;
    this.#at = first;
    this.#open();
    onTestFinished(() => this.stop());
  }

  stop(): void {
    this.#isStopped = true;
    this.#request?.destroy();
  }

  #open(): void {
    if (this.#isStopped) return;
    const url = `${this.#urls[this.#at % this.#urls.length]}/v1/watch?prefix=`;
    const headers = { 'Last-Event-ID': `${this.upTo}` };
    let isOver = false;
    const openElsewhere = (): void => {
      if (!isOver) this.#openElsewhere();
      isOver = true;
    };
    this.#request = get(url, { headers }, (answer) => {
      let text = '';
      if (answer.statusCode !== 200) answer.destroy();
      answer.setEncoding('utf8');
      answer.on('data', (more: string) => {
        const parts = (text + more).split('\n\n');
        text = parts.pop() ?? '';
        for (const part of parts) this.#take(part);
      });
      answer.on('close', openElsewhere);
      answer.on('error', () => undefined);
    });
    this.#request.on('error', openElsewhere);
  }

  #openElsewhere(): void {
    this.#at += 1;
    this.resumed += 1;
    // A revision that was received only in part is sent again.
    while ((this.events.at(-1)?.revision ?? 0) > this.upTo) this.events.pop();
    setTimeout(() => this.#open(), 10);
  }

  #take(part: string): void {
    const data = /^data: (.*)$/m.exec(part)?.[1];
    const id = /^id: (\d+)$/m.exec(part)?.[1];
    if (data !== undefined) {
      const received: WatchEvent = JSON.parse(data);
      if (received.event === 'reset') throw new Error('history is kept for longer than the test');
      if (received.event !== 'bookmark') this.events.push(received);
    }
    if (id !== undefined) this.upTo = Number(id);
  }
}

it('a watch that resumes at another replica gets every event exactly once', async () => {
  const cluster = await startCluster();
  const urls = cluster.replicas.map(({ clientUrl }) => clientUrl);
  const watching = Array.from({ length: WATCHERS }, (_, at) => new Watching(urls, at));
  const load = new ClientLoad(clientsOf(cluster), '');
  for (let round = 0; round < 2; round += 1) {
    await load.progress(OPERATIONS);
    const leader = await cluster.leader();
    await leader.kill();
    await load.firstWriteAfter(performance.now());
    await load.progress(OPERATIONS);
    leader.start();
    await cluster.ready();
  }
  await load.progress(OPERATIONS);
  await load.stop();
  await caughtUp(cluster);
  const answer = await fetch(`${urls[0]}/v1/kv?limit=10000`);
  const { items, next, revision }: Listed = JSON.parse(await answer.text());
  expect(next).toBe(null);
  for (const watcher of watching) {
    await waitFor(() => watcher.upTo >= revision || undefined, {
      what: 'watch',
      limitMs: LIMIT_MS,
    });
    // A write whose client gave up may still be applied after the list.
    const events = watcher.events.filter((event) => event.revision <= revision);
    const revisions = events.map((event) => event.revision);
    // Each write of the load changes one key.
    expect(revisions).toEqual(Array.from({ length: revision }, (_, at) => at + 1));
    const store = new Map<string, string>();
    for (const { event, key, value } of events) {
      if (event === 'put') store.set(key, value);
      else store.delete(key);
    }
    expect(store).toEqual(new Map(items.map((item) => [item.key, item.value])));
  }
  const resumed = watching.reduce((sum, watcher) => sum + watcher.resumed, 0);
  expect(resumed).toBeGreaterThan(2);
  console.log(`${revision} events for each of ${WATCHERS} watches, which resumed ${resumed} times`);
});
