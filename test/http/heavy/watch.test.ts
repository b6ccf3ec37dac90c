/** Watches send every event once and in order, and can be continued wherever they end. */
import { get, type IncomingMessage } from 'node:http';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import type { NotDoneReason } from '../../../src/replica/outcomes.ts';
import { startHttp, type HttpFixture } from '../http-fixture.ts';
import { until } from '../../support/until.ts';
import { hastenHeartbeats } from '../quick-heartbeats.ts';
import { call, openSocket } from '../raw-client.ts';

const HEARTBEAT_MS = 40;

let http: HttpFixture;

beforeEach(async () => {
  http = await startHttp({ watches: 3 });
});
afterEach(() => http.server.close());

interface Event {
  readonly event: string;
  readonly data: Readonly<Record<string, unknown>>;
  readonly id: string | undefined;
}

/** Parses the text like a browser's `EventSource`. The last event must be complete. */
function parseEvents(text: string): readonly Event[] {
  const blocks = text.split('\n\n').slice(0, -1);
  const events = blocks.map((block) => {
    const headers = new Map(block.split('\n').map((line) => splitHeader(line)));
    return { event: headers.get('event'), data: headers.get('data'), id: headers.get('id') };
  });
  return events.flatMap(({ data, event, id }) =>
    event === undefined ? [] : [{ event, data: JSON.parse(data ?? ''), id }],
  );
}

function splitHeader(line: string): [string, string] {
  const at = line.indexOf(': ');
  return at === -1 ? [line, ''] : [line.slice(0, at), line.slice(at + 2)];
}

class Watching {
  readonly response: IncomingMessage;
  text = '';
  isEnded = false;

  constructor(response: IncomingMessage) {
    this.response = response;
    response.setEncoding('utf8');
    response.on('data', (text: string) => {
      this.text += text;
    });
    response.on('end', () => {
      this.isEnded = true;
    });
    response.on('error', () => undefined);
  }

  get events(): readonly Event[] {
    return parseEvents(this.text);
  }

  async untilEvents(count: number): Promise<readonly Event[]> {
    await until(() => this.events.length >= count);
    return this.events;
  }

  close(): void {
    this.response.destroy();
  }
}

function open(query: string, headers: Readonly<Record<string, string>> = {}): Promise<Watching> {
  return new Promise((resolve, reject) => {
    const options = { port: http.port, path: `/v1/watch?${query}`, headers };
    get(options, (response) => resolve(new Watching(response))).on('error', reject);
  });
}

function put(key: string, body = 'v'): Promise<unknown> {
  return call(http.port, 'PUT', `/v1/kv/${key}`, { body });
}

function remove(target: string): Promise<unknown> {
  return call(http.port, 'DELETE', `/v1/kv${target}`);
}

const told = (events: readonly Event[]) =>
  events.map(({ data, event, id }) => [event, data['key'], data['revision'], id]);

describe('a watch', () => {
  test('sends a large revision in pieces, and its id at the end', async () => {
    const watching = await open('prefix=a/');
    const keys = Array.from({ length: 12 }, (_, at) => `a/${10 + at}`);
    // A piece ends with the value that brings it to 256 KiB.
    const value = 'v'.repeat(60_000);
    const puts = keys.map((key) => ({ op: 'put', key, value }));
    const headers = { 'Content-Type': 'application/json' };
    const body = `{"then":${JSON.stringify(puts)}}`;
    const response = await call(http.port, 'POST', '/v1/txn', { headers, body });
    expect(response.status).toBe(200);
    await until(() => watching.text.endsWith('id: 1\n\n'));
    const { events } = watching;
    expect(events.map(({ data }) => data['key'])).toEqual(keys);
    expect(events.map(({ id }) => id)).toEqual(
      keys.map((key) => (key === 'a/21' ? '1' : undefined)),
    );
    watching.close();
  });

  test('sends the changes of the keys with its prefix from now on', async () => {
    await put('a/1');
    const watching = await open('prefix=a/');
    expect(watching.response.headers).toMatchObject({
      'content-type': 'text/event-stream; charset=utf-8',
      'cache-control': 'no-store',
      'synod-revision': '1',
      'synod-consistency': 'linearizable',
    });
    await put('a/2', 'two');
    await put('b');
    await put('a/1');
    await remove('/a/2');
    const events = await watching.untilEvents(3);
    expect(told(events)).toEqual([
      ['put', 'a/2', 2, '2'],
      ['put', 'a/1', 4, '4'],
      ['delete', 'a/2', 5, '5'],
    ]);
    expect(events[0]?.data).toEqual({
      event: 'put',
      key: 'a/2',
      value: 'two',
      encoding: 'utf8',
      contentType: 'application/octet-stream',
      createRevision: 2,
      revision: 2,
      version: 1,
    });
    expect(events[2]?.data).toEqual({ event: 'delete', revision: 5, key: 'a/2' });
    watching.close();
  });

  test('of a key sends only the changes of that key', async () => {
    const watching = await open('key=a');
    await put('ab');
    await put('a');
    await put('a%00');
    await put('a');
    expect(told(await watching.untilEvents(2))).toEqual([
      ['put', 'a', 2, '2'],
      ['put', 'a', 4, '4'],
    ]);
    watching.close();
  });

  test('starts after a revision in the past', async () => {
    for (const key of ['a', 'b', 'a', 'c']) await put(key);
    const watching = await open('prefix=&since=1');
    expect(told(await watching.untilEvents(3))).toEqual([
      ['put', 'b', 2, '2'],
      ['put', 'a', 3, '3'],
      ['put', 'c', 4, '4'],
    ]);
    await put('d');
    expect(told(await watching.untilEvents(4)).at(-1)).toEqual(['put', 'd', 5, '5']);
    watching.close();
  });

  test('continues after Last-Event-ID, which overrides `since`', async () => {
    for (const key of ['a', 'b', 'c']) await put(key);
    const watching = await open('prefix=&since=0', { 'Last-Event-ID': '2' });
    expect(told(await watching.untilEvents(1))).toEqual([['put', 'c', 3, '3']]);
    watching.close();
  });

  test('sends all events of a revision, of which only the last one has an id', async () => {
    await put('a');
    const actions = [
      { op: 'put', key: 'b', value: '1' },
      { op: 'delete', key: 'a' },
      { op: 'put', key: 'c', value: '2' },
    ];
    const body = `{"then":${JSON.stringify(actions)}}`;
    const live = await open('prefix=');
    const headers = { 'Content-Type': 'application/json' };
    await call(http.port, 'POST', '/v1/txn', { headers, body });
    const later = await open('prefix=&since=1');
    for (const watching of [live, later]) {
      const events = await watching.untilEvents(3);
      expect(events.map(({ data, id }) => [data['revision'], id])).toEqual([
        [2, undefined],
        [2, undefined],
        [2, '2'],
      ]);
      expect(new Set(events.map(({ data }) => data['key']))).toEqual(new Set(['a', 'b', 'c']));
      watching.close();
    }
  });

  test('sends what the keys had before if the client asks for it', async () => {
    const [plain, withPrev] = [await open('prefix='), await open('prefix=&prev')];
    await put('a', 'one');
    await put('a', 'two');
    await remove('/a');
    const prevs = (await withPrev.untilEvents(3)).map(({ data }) => data['prev']);
    expect(prevs).toEqual([
      null,
      expect.objectContaining({ key: 'a', value: 'one', revision: 1 }),
      expect.objectContaining({ key: 'a', value: 'two', revision: 2 }),
    ]);
    expect((await plain.untilEvents(3)).every(({ data }) => !('prev' in data))).toBe(true);
    plain.close();
    withPrev.close();
  });

  test('sends the same objects as lines of JSON', async () => {
    const headers = { Accept: 'application/x-ndjson' };
    const [lines, events] = [await open('prefix=', headers), await open('prefix=')];
    expect(lines.response.headers['content-type']).toBe('application/x-ndjson; charset=utf-8');
    await put('a');
    await remove('/a');
    await until(() => lines.text.split('\n').length === 3);
    const objects = lines.text.trimEnd().split('\n');
    const data = (await events.untilEvents(2)).map((event) => event.data);
    expect(objects.map((line): unknown => JSON.parse(line))).toEqual(data);
    lines.close();
    events.close();
  });

  test('is refused if its revision does not exist, or if there are too many watches', async () => {
    await put('a');
    const { status, body } = await call(http.port, 'GET', '/v1/watch?prefix=&since=2');
    expect([status, JSON.parse(body).code]).toEqual([400, 'future_revision']);
    await http.replica.log.discardHistory(1);
    const gone = await call(http.port, 'GET', '/v1/watch?prefix=&since=0');
    expect(gone.status).toBe(410);
    expect(JSON.parse(gone.body)).toMatchObject({ code: 'compacted', oldestRevision: 1 });
    const open3 = await Promise.all([open('prefix='), open('prefix='), open('prefix=')]);
    expect((await call(http.port, 'GET', '/v1/watch?prefix=')).status).toBe(503);
    for (const watching of open3) watching.close();
    await until(() => http.server.load().requests === 0);
    expect(http.reached).toContain('watches');
  });

  test('is told if its history is no longer kept, and ends', async () => {
    for (let left = 10; left > 0; left -= 1) await put('a');
    const { store } = http.replica;
    const held = vi.spyOn(store, 'changes').mockImplementation(() => {});
    const watching = await open('prefix=&since=2');
    await http.replica.log.discardHistory(5);
    const reads = [...held.mock.calls];
    held.mockRestore();
    for (const read of reads) store.changes(...read);
    await until(() => watching.isEnded);
    expect(watching.events.at(-1)).toEqual({
      event: 'reset',
      data: { event: 'reset', revision: 10, oldestRevision: 5 },
      id: undefined,
    });
  });

  test('sends its start as an id before the first event, and ends if nothing will happen any more', async () => {
    await call(http.port, 'PUT', '/v1/kv/a', { body: 'one' });
    const watching = await open('prefix=');
    await until(() => watching.text !== '');
    expect([watching.text, watching.events]).toEqual(['id: 1\n\n', []]);
    http.replica.removed = true;
    await until(() => watching.isEnded);
  });

  test('frees its place if the client left before it began', async () => {
    const { replica } = http;
    const read = replica.read.bind(replica);
    const begins: (() => void)[] = [];
    replica.read = (options, done) => void begins.push(() => read(options, done));
    const clients = await Promise.all(
      ['', '', ''].map(() =>
        openSocket(http.port, 'GET /v1/watch?prefix= HTTP/1.1\r\nHost: a\r\n\r\n'),
      ),
    );
    await until(() => begins.length === 3);
    await Promise.all(
      clients.map(
        (client) => new Promise((resolve) => client.once('close', resolve).resetAndDestroy()),
      ),
    );
    // The server notices this a little later.
    await call(http.port, 'GET', '/livez');
    for (const begin of begins) begin();
    replica.read = read;
    await until(() => http.server.load().requests === 0);
    const watching = await open('prefix=');
    expect(watching.response.statusCode).toBe(200);
    watching.close();
  });

  test('does not count as a request in flight, and ends when the server closes', async () => {
    const watching = await open('prefix=');
    expect(http.server.load().requests).toBe(0);
    await http.server.close();
    await until(() => watching.isEnded);
  });
});

/** Refuses the next reads. */
function refuse(reason: NotDoneReason, times = 1): void {
  for (let left = times; left > 0; left -= 1) {
    http.replica.plannedGrants.push({ type: 'refused', reason });
  }
}

describe('a replica that is not ready', () => {
  test.each(['notReady', 'noLeader', 'deadline', 'closing', 'overloaded'] as const)(
    'lets a watch that has a place wait: %s',
    async (reason) => {
      for (const key of ['a', 'b']) await put(key);
      refuse(reason, 2);
      const watching = await open('prefix=', { 'Last-Event-ID': '1' });
      expect(watching.response.statusCode).toBe(200);
      await until(() => watching.text !== '');
      expect([watching.text, http.server.load().requests]).toEqual(['id: 1\n\n', 0]);
      expect(told(await watching.untilEvents(1))).toEqual([['put', 'b', 2, '2']]);
      watching.close();
    },
  );

  test('says in the stream that the revision to start from does not exist', async () => {
    await put('a');
    for (const query of ['since=7', 'since=7&consistency=local']) {
      refuse('notReady');
      const watching = await open(`prefix=&${query}`);
      await until(() => watching.isEnded);
      const data = { event: 'reset', revision: 1, oldestRevision: 0 };
      expect(watching.events).toEqual([{ event: 'reset', data, id: undefined }]);
    }
  });

  test('makes a watch without `since` wait until it knows the current revision', async () => {
    refuse('notReady', 2);
    const opening = open('prefix=');
    await until(() => http.replica.plannedGrants.length < 2);
    await put('a');
    const watching = await opening;
    expect(watching.response.headers['synod-revision']).toBe('1');
    await put('b');
    expect(told(await watching.untilEvents(1))).toEqual([['put', 'b', 2, '2']]);
    watching.close();
  });

  test('makes a browser connect again rather than give up', async () => {
    await http.server.close();
    http = await startHttp({ watchHoldMs: 20 });
    refuse('notReady', 2);
    const watching = await open('prefix=');
    await until(() => watching.isEnded);
    expect([watching.response.statusCode, watching.text.split('\n')[0]]).toEqual([
      200,
      'retry: 1000',
    ]);
    refuse('notReady', 2);
    const lines = await open('prefix=', { Accept: 'application/x-ndjson' });
    expect(lines.response.statusCode).toBe(503);
  });

  test('refuses a watch with its own deadline, and one that it will never be able to serve', async () => {
    refuse('notReady');
    const hasty = await call(http.port, 'GET', '/v1/watch?prefix=&since=0&timeout=1s');
    refuse('removed');
    const lost = await call(http.port, 'GET', '/v1/watch?prefix=&since=0');
    const codes = [hasty, lost].map(({ body, status }) => [status, JSON.parse(body).code]);
    expect(codes).toEqual([
      [503, 'not_ready'],
      [503, 'removed'],
    ]);
  });

  test('accepts watches even if too many requests are in flight', async () => {
    await http.server.close();
    http = await startHttp({ inFlightRequests: 0 });
    const watching = await open('prefix=');
    expect(watching.response.statusCode).toBe(200);
    watching.close();
  });
});

describe('a watch without events', () => {
  test('sends comments, and bookmarks if other keys have changed', async () => {
    hastenHeartbeats();
    const watching = await open('prefix=a/');
    await until(() => watching.text.includes(':\n\n:\n\n'));
    expect(watching.events).toEqual([]);
    await put('b');
    await put('c');
    await until(() => watching.events.some(({ id }) => id === '2'));
    const last = watching.events.at(-1);
    expect([last?.event, last?.data]).toEqual(['bookmark', { event: 'bookmark', revision: 2 }]);
    watching.close();
  });

  test('sends a bookmark before its heartbeat if the last id is about to leave the history', async () => {
    await http.server.close();
    http = await startHttp({ watchHeartbeatMs: 3_600_000 });
    const watching = await open('prefix=a/');
    await put('b');
    await put('c');
    vi.spyOn(http.replica.store, 'agingRevision').mockReturnValue(1);
    const events = await watching.untilEvents(1);
    expect(events).toMatchObject([{ event: 'bookmark', id: '2' }]);
    watching.close();
  });

  test('sends only bookmarks as lines of JSON', async () => {
    hastenHeartbeats();
    await put('b');
    const watching = await open('prefix=a/', { Accept: 'application/x-ndjson' });
    await until(() => watching.text.split('\n').length > 2);
    const line: unknown = JSON.parse(watching.text.split('\n')[0] ?? '');
    expect(line).toEqual({ event: 'bookmark', revision: 1 });
    watching.close();
  });
});

describe('a client that reads slowly', () => {
  const VALUE = 'x'.repeat(200_000);
  const PUTS = 40;

  async function fill(): Promise<void> {
    for (let left = PUTS; left > 0; left -= 1) await put('a', VALUE);
  }

  test('gets everything once it reads, and uses little memory until then', async () => {
    const watching = await open('prefix=');
    watching.response.pause();
    await fill();
    expect(http.server.load().unsentBytes).toBeLessThan(4 * VALUE.length);
    watching.response.resume();
    await until(() => watching.text.length > PUTS * VALUE.length);
    const events = await watching.untilEvents(PUTS);
    expect(events.map(({ id }) => id)).toEqual(events.map((_, at) => `${at + 1}`));
    watching.close();
  });

  test('is disconnected if it reads nothing for too long', async () => {
    await http.server.close();
    http = await startHttp({ watchHeartbeatMs: HEARTBEAT_MS });
    const watching = await open('prefix=');
    watching.response.pause();
    await fill();
    await until(() => http.server.load().unsentBytes === 0);
    watching.response.resume();
    await until(() => watching.response.destroyed || watching.isEnded);
    expect(watching.events.length).toBeLessThan(PUTS);
    expect(http.reached).toContain('watchHeartbeatMs');
  });
});
