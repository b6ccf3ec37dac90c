/**
 * Free ports for servers that need to know their port in advance. They lie below the range from
 * which the kernel takes the ports of outgoing connections, so no connection can take one before
 * the server listens. Each test worker has a range of its own: a server that restarts finds its
 * port free.
 */
import { createServer } from 'node:net';

const LOWEST_PORT = 10_000;
const HIGHEST_PORT = 32_000;
/** At least as many as there are test workers (`maxWorkers` in vitest.config.ts). */
const PARTS = 8;
const MAX_TRIES = 1_000;

const handedOut = new Set<number>();

/** The ports of this worker. */
export function portRange(): { readonly first: number; readonly count: number } {
  const count = (HIGHEST_PORT - LOWEST_PORT) / PARTS;
  const part = Number(process.env['VITEST_POOL_ID'] ?? 0) % PARTS;
  return { first: LOWEST_PORT + part * count, count };
}

export async function freePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  const range = portRange();
  for (let tries = 0; ports.length < count; tries += 1) {
    if (tries === MAX_TRIES) throw new Error(`no ${count} free ports after ${MAX_TRIES} tries`);
    const port = range.first + Math.floor(Math.random() * range.count);
    if (handedOut.has(port) || !(await isFree(port))) continue;
    handedOut.add(port);
    ports.push(port);
  }
  return ports;
}

export function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
