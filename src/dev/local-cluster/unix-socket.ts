/**
 * A Unix socket in a folder, on which one process answers requests. It also serves as a lock: only
 * one process can listen there. A socket that does not accept connections was left behind by a
 * killed process.
 *
 *     client --{"do":"kill","replica":2}--> server         one line each way, then the connection ends
 *     client <--{"ok":true,"message":".."}-- server
 */
import { existsSync, rmSync } from 'node:fs';
import net from 'node:net';
import path from 'node:path';

const MAX_LINE_CHARS = 65_536;
const ANSWER_MS = 30_000;

export interface SocketPlace {
  readonly folder: string;
  /** The file name of the socket within the folder. */
  readonly socket: string;
}

export interface ListeningSocket {
  close(): void;
}

/**
 * Listens on the Unix socket, and passes each request to `answer` as unvalidated JSON. Resolves to
 * `undefined` if another process is already listening.
 */
export async function listenAt(
  place: SocketPlace,
  answer: (request: unknown) => Promise<object>,
): Promise<ListeningSocket | undefined> {
  for (let attempt = 0; attempt < 2; attempt += 1) {
    const server = net.createServer((socket) => serve(socket, answer));
    const error = await listen(place, server);
    if (error === undefined) return { close: () => close(place, server) };
    if (error.code !== 'EADDRINUSE') throw error;
    const other = await connect(place);
    other?.destroy();
    if (other !== undefined) return undefined;
    rmSync(path.join(place.folder, place.socket), { force: true });
  }
  return undefined;
}

/**
 * Sends a request over the Unix socket. Resolves to the response as unvalidated JSON, or to
 * `undefined` if no process is listening.
 */
export async function askAt(place: SocketPlace, request: object): Promise<unknown> {
  const socket = await connect(place);
  if (socket === undefined) return undefined;
  const onTimeout = () => socket.destroy(new Error(`${place.socket} does not answer`));
  socket.setTimeout(ANSWER_MS, onTimeout);
  socket.write(`${JSON.stringify(request)}\n`);
  const line = await readLine(socket);
  socket.destroy();
  return JSON.parse(line);
}

function serve(socket: net.Socket, answer: (request: unknown) => Promise<object>): void {
  socket.on('error', () => socket.destroy());
  socket.setTimeout(ANSWER_MS, () => socket.destroy());
  readLine(socket)
    .then((line) => answer(JSON.parse(line)))
    .catch((error: unknown) => ({ ok: false, message: String(error) }))
    .then((answered) => socket.end(`${JSON.stringify(answered)}\n`))
    .catch(() => socket.destroy());
}

function readLine(socket: net.Socket): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = '';
    socket.setEncoding('utf8');
    socket.on('error', reject);
    socket.on('close', () => reject(new Error('the connection was closed')));
    socket.on('data', (chunk: string) => {
      text += chunk;
      const end = text.indexOf('\n');
      if (end >= 0) resolve(text.slice(0, end));
      else if (text.length > MAX_LINE_CHARS) reject(new Error('the line is too long'));
    });
  });
}

function listen(
  place: SocketPlace,
  server: net.Server,
): Promise<NodeJS.ErrnoException | undefined> {
  return new Promise((resolve) => {
    server.once('error', resolve);
    server.once('listening', () => resolve(undefined));
    inFolder(place.folder, () => server.listen(place.socket));
  });
}

function connect({ folder, socket: name }: SocketPlace): Promise<net.Socket | undefined> {
  if (!existsSync(path.join(folder, name))) return Promise.resolve(undefined);
  return new Promise((resolve) => {
    const socket = inFolder(folder, () => net.connect(name));
    socket.once('error', () => resolve(undefined));
    socket.once('connect', () => resolve(socket));
  });
}

function close({ folder, socket }: SocketPlace, server: net.Server): void {
  server.close();
  rmSync(path.join(folder, socket), { force: true });
}

/**
 * Runs `action` with `folder` as the working directory, because socket paths are limited to about
 * 100 bytes. Bind and connect happen synchronously, so a relative file name is enough.
 */
function inFolder<T>(folder: string, action: () => T): T {
  const before = process.cwd();
  process.chdir(folder);
  try {
    return action();
  } finally {
    process.chdir(before);
  }
}
