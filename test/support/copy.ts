/** For tests of `synod import` from a running server. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { onTestFinished } from 'vitest';
import { z } from 'zod';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { type Client, connect } from '../../src/client/client.ts';

type Bytes = string | Uint8Array;

export function base64(bytes: Bytes): string {
  return Buffer.from(bytes).toString('base64');
}

/** Writes to an etcd, or to the etcd port of a replica. */
export class EtcdWriter {
  readonly url: string;

  constructor(url: string) {
    this.url = url;
  }

  /** Resolves with the revision. */
  async post(path: string, json: object): Promise<string> {
    const response = await fetch(`${this.url}/v3/${path}`, {
      method: 'POST',
      body: JSON.stringify(json),
    });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
    const schema = z.object({ header: z.object({ revision: z.string() }) });
    return schema.parse(await response.json()).header.revision;
  }

  put(key: Bytes, value: Bytes, lease = '0'): Promise<string> {
    return this.post('kv/put', { key: base64(key), value: base64(value), lease });
  }

  /** The keys are the prefix and a number, and each has its number as its value. */
  async putMany(prefix: string, count: number): Promise<void> {
    const puts = Array.from({ length: count }, (_, at) => ({
      request_put: { key: base64(`${prefix}${at}`), value: base64(`${at}`) },
    }));
    while (puts.length > 0) await this.post('kv/txn', { success: puts.splice(0, 128) });
  }

  delete(key: Bytes): Promise<string> {
    return this.post('kv/deleterange', { key: base64(key) });
  }
}

export function storeAt(url: string): Client {
  const store = connect(url, { timeoutMs: 60_000 });
  onTestFinished(() => store.close());
  return store;
}

export async function textsOf(store: Client, prefix: string): Promise<Record<string, string>> {
  const items = await store.list(prefix).toArray();
  return Object.fromEntries(items.map(({ key, text }) => [key, text]));
}

/**
 * Passes requests on to a replica, and calls `before` with the path of each one first. So a test
 * can act at a certain point of a copy. Resolves with its URL.
 */
export async function interpose(
  target: string,
  before: (path: string) => Promise<unknown>,
): Promise<string> {
  const server = createServer((asked, outgoing) => {
    const { headers, method, url = '/' } = asked;
    const pass = (): void => {
      const onward = request(target + url, { method, headers }, (response) => {
        response.pipe(outgoing.writeHead(response.statusCode ?? 500, response.headers));
      });
      asked.pipe(onward.on('error', () => outgoing.destroy()));
    };
    void before(url.replace(/\?.*/, '')).then(pass);
  });
  const [port] = await freePorts(1);
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${port}`;
}

/** For `interpose`: acts before the first request to this path. */
export function beforeFirst(path: string, act: () => Promise<unknown>) {
  let acted: Promise<unknown> | undefined;
  return (asked: string): Promise<unknown> =>
    asked === path ? (acted ??= act()) : Promise.resolve();
}
