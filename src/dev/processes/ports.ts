/**
 * Finds free ports for servers that must know their port in advance. The ports are below the
 * kernel's ephemeral range, so an outgoing connection cannot take one before the server listens.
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
 * Reserves a TCP port, or returns false if it is in use or reserved. The UDP port of the same
 * number serves as a lock, held until this process exits. That keeps other callers from taking the
 * port before its server listens, or while the server restarts.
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
