/** A client that sends bytes as they are, and reads one response. */
import { connect, type Socket } from 'node:net';

export interface RawResponse {
  /** 0 if the connection ended without a response. */
  readonly status: number;
  /** Names are in lower case. */
  readonly headers: ReadonlyMap<string, string>;
  readonly body: string;
  /** Whether a 100 Continue came first. */
  readonly continued: boolean;
  readonly isClosed: boolean;
}

export interface RawOptions {
  /** Closes the sending side after the bytes. */
  readonly halfClose?: boolean;
  readonly limitMs?: number;
  /** The response to HEAD has no body, whatever its Content-Length. */
  readonly isHead?: boolean;
  /** Waits until the server closes the connection, as a client of HTTP/1.0 does. */
  readonly untilClosed?: boolean;
}

const NO_RESPONSE: RawResponse = {
  status: 0,
  headers: new Map(),
  body: '',
  continued: false,
  isClosed: true,
};

/**
 * Each character of a string is one byte. Rejects if neither a response nor the end arrives in time.
 */
export function sendRaw(
  port: number,
  bytes: string | Buffer,
  options: RawOptions = {},
): Promise<RawResponse> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1');
    const timer = setTimeout(() => {
      socket.destroy();
      reject(new Error('neither a response nor an end came in time'));
    }, options.limitMs ?? 5000);
    let received = '';
    const finish = (isClosed: boolean): void => {
      const response = parseResponse(received, isClosed, options.isHead === true);
      if (!isClosed && (response === undefined || options.untilClosed === true)) return;
      clearTimeout(timer);
      socket.destroy();
      resolve(response ?? NO_RESPONSE);
    };
    socket.setEncoding('latin1');
    socket.on('data', (text: string) => {
      received += text;
      finish(false);
    });
    socket.on('error', () => {});
    socket.on('close', () => finish(true));
    const buffer = typeof bytes === 'string' ? Buffer.from(bytes, 'latin1') : bytes;
    if (options.halfClose === true) socket.end(buffer);
    else socket.write(buffer);
  });
}

/** `undefined` if the response is not complete yet. */
export function parseResponse(
  received: string,
  isClosed: boolean,
  isHead: boolean,
): RawResponse | undefined {
  let text = received;
  const continued = text.startsWith('HTTP/1.1 100 ');
  if (continued) text = text.slice(text.indexOf('\r\n\r\n') + 4);
  const headEnd = text.indexOf('\r\n\r\n');
  if (headEnd === -1) return undefined;
  const [statusLine = '', ...lines] = text.slice(0, headEnd).split('\r\n');
  const headers = new Map<string, string>();
  for (const line of lines) {
    const colon = line.indexOf(':');
    headers.set(line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim());
  }
  const length = isHead ? 0 : Number(headers.get('content-length') ?? 0);
  const body = text.slice(headEnd + 4, headEnd + 4 + length);
  if (body.length < length) return undefined;
  return { status: Number(statusLine.split(' ')[1]), headers, body, continued, isClosed };
}

/** A connection that stays open. */
export function openSocket(port: number, bytes = ''): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1', () => {
      socket.off('error', reject);
      socket.on('error', () => {});
      if (bytes !== '') socket.write(Buffer.from(bytes, 'latin1'));
      resolve(socket);
    });
    socket.once('error', reject);
  });
}

export interface CallOptions {
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

/** Sends one request with `Host` and a length, and returns its response. */
export function call(
  port: number,
  method: string,
  target: string,
  options: CallOptions = {},
): Promise<RawResponse> {
  const lines = Object.entries(options.headers ?? {}).map(
    ([name, value]) => `${name}: ${value}\r\n`,
  );
  const length = options.body === undefined ? '' : `Content-Length: ${options.body.length}\r\n`;
  const head = `${method} ${target} HTTP/1.1\r\nHost: localhost\r\n${lines.join('')}${length}\r\n`;
  return sendRaw(port, head + (options.body ?? ''), { isHead: method === 'HEAD' });
}
