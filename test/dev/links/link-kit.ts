/** Fake peers and replicas that exchange lines through links. */
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import {
  createServer,
  request,
  type ClientRequest,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import { STREAM_PATH, STREAM_TYPE } from '../../../src/transport/routes.ts';
import { Random } from '../../harness/simulator/random.ts';
import { Links } from '../../../src/dev/links/links.ts';
import { eventually } from '../../support/until.ts';

const HOST = '127.0.0.1';
const SEED = 6;

const closing: (() => Promise<unknown> | void)[] = [];

export async function closeAll(): Promise<void> {
  for (const close of closing.splice(0).toReversed()) await close();
}

/** A line that looks like a frame, without its newline. */
export function frame(from: number, to: number, type: string, more = ''): string {
  const head =
    `"version":5,"cluster":"${'c'.repeat(32)}","from":${from},"fromIncarnation":"${'a'.repeat(32)}",` +
    `"to":${to},"toIncarnation":"${'b'.repeat(32)}","sequence":1,"witnessed":1`;
  const body = `{"type":"${type}","more":"${more}"}`;
  return `{"mac":"${'0'.repeat(64)}","frame":{${head},"body":${body}}}`;
}

/** A request that the fake replica received. */
export interface Got {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** The body as it arrived. */
  readonly pieces: string[];
  isClosed: boolean;
}

export class FakeReplica {
  readonly got: Got[] = [];
  /** Called with the first piece of a stream, or after the end of another request. */
  onRequest: (got: Got) => void = ({ request: { url }, response }) => {
    if (url !== STREAM_PATH) return void response.end(`${frame(2, 1, 'answer')}\n`);
    response.writeHead(200, { 'content-type': STREAM_TYPE, connection: 'close' });
    return response.flushHeaders();
  };
  readonly #server: Server;
  #wire = '';

  private constructor() {
    this.#server = createServer({ requestTimeout: 0 }, (incoming, response) => {
      const one: Got = { request: incoming, response, pieces: [], isClosed: false };
      this.got.push(one);
      incoming.setEncoding('latin1');
      const isStream = incoming.url === STREAM_PATH;
      incoming.on('data', (piece: string) => {
        one.pieces.push(piece);
        if (isStream && one.pieces.length === 1) this.onRequest(one);
      });
      incoming.on('end', () => {
        if (!isStream) this.onRequest(one);
      });
      incoming.on('error', () => {});
      response.on('close', () => {
        one.isClosed = true;
      });
    });
    this.#server.on('connection', (socket) => {
      socket.on('data', (bytes: Buffer) => (this.#wire += bytes.toString('latin1')));
    });
  }

  static async open(): Promise<FakeReplica> {
    const replica = new FakeReplica();
    replica.#server.listen(0, HOST);
    await once(replica.#server, 'listening');
    closing.push(() => replica.close());
    return replica;
  }

  get port(): number {
    const address = this.#server.address();
    if (typeof address !== 'object' || address === null) throw new Error('not open');
    return address.port;
  }

  close(): Promise<void> {
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
      this.#server.closeAllConnections();
    });
  }

  /** The lines of all requests, without empty ones. */
  get lines(): readonly string[] {
    return this.got.flatMap(({ pieces }) => linesOf(pieces));
  }

  /** The HTTP chunks of the only request. In `pieces`, Node 26 joins those that arrive together. */
  get chunks(): readonly string[] {
    const body = this.#wire.slice(this.#wire.indexOf('\r\n\r\n') + 4);
    return body.split('\r\n').filter((_, at) => at % 2 === 1);
  }

  gotOf(at: number): Got {
    const got = this.got[at];
    if (got === undefined) throw new Error(`no request ${at}`);
    return got;
  }
}

export function linesOf(pieces: readonly string[]): readonly string[] {
  return pieces
    .join('')
    .split('\n')
    .filter((line) => line !== '');
}

/** A client that sends one request, and keeps the answer. */
export class FakePeer {
  readonly outgoing: ClientRequest;
  answer: IncomingMessage | undefined;
  text = '';
  isAnswerWhole = false;
  isClosed = false;

  constructor(port: number, path: string, method = 'POST') {
    const headers = { 'content-type': STREAM_TYPE };
    this.outgoing = request({ host: HOST, port, path, method, agent: false, headers });
    this.outgoing.setNoDelay(true);
    this.outgoing.on('error', () => {});
    this.outgoing.on('close', () => {
      this.isClosed = true;
    });
    this.outgoing.on('response', (answer) => this.#onAnswer(answer));
    closing.push(() => void this.outgoing.destroy());
  }

  /** Sends the first line of the stream, too. */
  static stream(port: number, from: number, to: number): FakePeer {
    const peer = new FakePeer(port, STREAM_PATH);
    peer.say(frame(from, to, 'hello'));
    return peer;
  }

  static async linked(port: number, from: number, to: number): Promise<FakePeer> {
    const peer = FakePeer.stream(port, from, to);
    await soon(() => peer.answer?.statusCode === 200, 'linked stream');
    return peer;
  }

  static ask(port: number, path: string, line: string): FakePeer {
    const peer = new FakePeer(port, path);
    peer.outgoing.end(`${line}\n`);
    return peer;
  }

  say(line: string): void {
    this.outgoing.write(Buffer.from(`${line}\n`, 'latin1'));
  }

  #onAnswer(answer: IncomingMessage): void {
    this.answer = answer;
    answer.setEncoding('latin1');
    answer.on('error', () => {});
    answer.on('data', (piece: string) => {
      this.text += piece;
    });
    answer.on('end', () => {
      this.isAnswerWhole = true;
    });
  }
}

export interface Setting {
  readonly links: Links;
  readonly replica: FakeReplica;
  /** The port of the link to the replica. */
  readonly port: number;
}

/** A fake replica with the id 2, behind links. */
export async function openSetting(): Promise<Setting> {
  const replica = await FakeReplica.open();
  const random = new Random(SEED);
  const links = await Links.open({
    host: HOST,
    targets: [{ id: 2, host: HOST, port: replica.port }],
    random: () => random.next(),
  });
  closing.push(() => links.close());
  return { links, replica, port: links.portTo(2) };
}

const WAIT_MS = 20_000;

export function soon(isSo: () => boolean, what = String(isSo)): Promise<void> {
  return eventually(isSo, what, WAIT_MS);
}
