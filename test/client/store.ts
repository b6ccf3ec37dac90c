/** A client of the real HTTP layer, with a memory replica behind it. */
import { onTestFinished } from 'vitest';
import { type Client, connect, type ConnectOptions } from '../../src/client/client.ts';
import { type HttpFixture, startHttp } from '../http/http-fixture.ts';
import { startGzipProxy } from '../support/gzip-proxy.ts';

export interface StoreFixture extends HttpFixture {
  readonly store: Client;
}

/** Both end with the test. `BEHIND_NGINX=1` puts a compressing proxy between them. */
export async function startStore(
  options: ConnectOptions = {},
  server: Parameters<typeof startHttp>[1] = {},
): Promise<StoreFixture> {
  const http = await startHttp({ drainMs: 50 }, server);
  const isProxied = process.env['BEHIND_NGINX'] === '1';
  const url = isProxied ? await startGzipProxy(http.url) : http.url;
  // Unlike the client's own transport for Node, `fetch` asks for gzip, as a browser does.
  const store = connect(url, isProxied ? { fetch, ...options } : options);
  onTestFinished(async () => {
    // The client needs the server to release its locks and leases.
    await store.close();
    await http.server.close();
  });
  return { ...http, store, url };
}
