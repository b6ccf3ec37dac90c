/**
 * Free ports for servers that need to know their port in advance. They lie below the range from
 * which the kernel takes the ports of outgoing connections, so no connection can take one before
 * the server listens.
 */
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';

export const LOWEST_PORT = 20_000;
const HIGHEST_PORT = 32_000;
const MAX_TRIES = 1_000;

export async function freePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  for (let tries = 0; ports.length < count; tries += 1) {
    if (tries === MAX_TRIES) throw new Error(`no ${count} free ports after ${MAX_TRIES} tries`);
    const port = LOWEST_PORT + Math.floor(Math.random() * (HIGHEST_PORT - LOWEST_PORT));
    if (await reservePort(port)) ports.push(port);
  }
  return ports;
}

/**
 * Returns false if the port is in use or reserved. A port is free until its server listens, and
 * again while that server restarts. So this process holds the UDP port of the same number until it
 * ends, and no other process that asks here gets the port meanwhile.
 */
export async function reservePort(port: number): Promise<boolean> {
  const socket = createSocket('udp4').unref();
  const isHeld = await new Promise<boolean>((resolve) => {
    socket.once('error', () => resolve(false));
    socket.bind({ port, address: '127.0.0.1', exclusive: true }, () => resolve(true));
  });
  if (isHeld && (await isFree(port))) return true;
  socket.close();
  return false;
}

export function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
