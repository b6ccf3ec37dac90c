/** Misbehaving peers: raw sockets, and frames made by hand. */
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import type { ReplicaId } from '../../src/paxos/ballot.ts';
import type { Membership } from '../../src/paxos/membership.ts';
import { PeerDirectory } from '../../src/transport/peer-directory.ts';
import { MessageSigner } from '../../src/transport/message-signer.ts';
import { refusalIn } from '../../src/transport/peer-warnings.ts';
import { STREAM_PATH } from '../../src/transport/routes.ts';
import { macKey } from '../../src/transport/signed-frame.ts';
import { incarnationOf, SECRET, type Station } from './network-kit.ts';

const LINE_BYTES = 8 * 1024 * 1024;

export interface ForgerOptions {
  readonly life?: number;
  readonly secret?: Buffer | undefined;
}

/** Signs and verifies as replica `id` of the membership would. */
export function signerOf(
  id: ReplicaId,
  membership: Membership,
  options: ForgerOptions = {},
): MessageSigner {
  const { life = 1 } = options;
  const secret = 'secret' in options ? options.secret : SECRET;
  const directory = new PeerDirectory({ replicaId: id, incarnation: incarnationOf(id, life) });
  directory.setMembership(membership);
  return new MessageSigner(macKey(secret), directory, LINE_BYTES);
}

/** Gets the station's challenge for a signer, from the refusal of a stream that lacks it. */
export async function challenged(signer: MessageSigner, station: Station): Promise<MessageSigner> {
  const hello = signer.sign(station.id, { type: 'hello' });
  const client = RawClient.stream(station.network.port, hello);
  await client.closed;
  signer.challenges.note(station.id, /synod-challenge: (\w+)/.exec(client.text)?.[1]);
  return signer;
}

export const STREAM_HEAD =
  'POST /paxos/v1/stream HTTP/1.1\r\nHost: peer\r\nContent-Type: application/x-ndjson\r\n' +
  'Transfer-Encoding: chunked\r\n\r\n';

export function chunk(bytes: Buffer | string): Buffer {
  const body = Buffer.from(bytes);
  return Buffer.concat([Buffer.from(`${body.length.toString(16)}\r\n`), body, Buffer.from('\r\n')]);
}

/** A socket to a port, and everything received on it. */
export class RawClient {
  readonly socket: Socket;
  readonly closed: Promise<unknown>;
  text = '';

  constructor(port: number) {
    this.socket = connect(port, '127.0.0.1');
    this.socket.setNoDelay(true);
    this.socket.on('data', (bytes: Buffer) => {
      this.text += bytes.toString('latin1');
    });
    this.socket.on('error', () => {});
    this.closed = once(this.socket, 'close');
  }

  /** Opens a stream with this first line. */
  static stream(port: number, firstLine: Buffer | string): RawClient {
    const client = new RawClient(port);
    client.write(STREAM_HEAD);
    client.write(chunk(firstLine));
    return client;
  }

  write(bytes: Buffer | string): void {
    this.socket.write(bytes);
  }

  get status(): number {
    return Number(this.text.slice('HTTP/1.1 '.length, 'HTTP/1.1 '.length + 3));
  }

  /** The body of the response if it was not sent in chunks. */
  get body(): string {
    return this.text.slice(this.text.indexOf('\r\n\r\n') + 4);
  }

  destroy(): void {
    this.socket.destroy();
  }
}

/** A listener on loopback whose connections the test handles. */
export class RawServer {
  readonly sockets: Socket[] = [];
  readonly #server: Server;

  constructor(onConnection: (socket: Socket) => void) {
    this.#server = createServer((socket) => {
      this.sockets.push(socket);
      socket.on('error', () => {});
      onConnection(socket);
    });
  }

  async listen(): Promise<string> {
    this.#server.listen(0, '127.0.0.1');
    await once(this.#server, 'listening');
    const address = this.#server.address();
    if (typeof address !== 'object' || address === null) throw new Error('not listening');
    return `http://127.0.0.1:${address.port}`;
  }

  async close(): Promise<void> {
    for (const socket of this.sockets) socket.destroy();
    this.#server.close();
    await once(this.#server, 'close');
  }
}

/** The head of a response that accepts a stream. */
export const WELCOME =
  'HTTP/1.1 200 OK\r\nContent-Type: application/x-ndjson\r\nTransfer-Encoding: chunked\r\n' +
  `Synod-Challenge: ${'c'.repeat(32)}\r\n\r\n`;

/** Posts a frame, given without its line end. Returns the reason of the refusal, or `served`. */
export async function postFrame(url: string, path: string, line: Buffer): Promise<string> {
  const client = new RawClient(Number(new URL(url).port));
  client.write(STREAM_HEAD.replace(STREAM_PATH, path));
  client.write(Buffer.concat([chunk(line), chunk('\n'), chunk('')]));
  await client.closed;
  return client.status === 200 ? 'served' : (refusalIn(client.status, client.body) ?? client.text);
}
