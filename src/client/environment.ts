/// <reference types="node" />
/** Reads the `SYNOD_*` environment variables, for both `connect()` and the CLI. */
import { durationMs } from './duration.ts';
import type { ConnectOptions } from './options.ts';
import type { TlsOptions } from './tls.ts';

/**
 * Environment variables that name credential files. The TLS key uses `SYNOD_CERT_KEY`, because
 * `synod watch` already uses `SYNOD_KEY` for the changed key.
 */
export const FILE_VARIABLES = {
  tokenFile: 'SYNOD_TOKEN_FILE',
  cacert: 'SYNOD_CACERT',
  cert: 'SYNOD_CERT',
  key: 'SYNOD_CERT_KEY',
} as const;

/** The endpoints that `synod dev` listens on by default. */
const LOCAL_ENDPOINTS = ['http://127.0.0.1:7600', 'http://127.0.0.1:7610', 'http://127.0.0.1:7620'];
const CLIENT_PORT = 7600;
const HOST_AND_PORT = /^(?:[\w.-]+|\[[\da-f:.]+\])(:\d+)?$/i;
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[::1\])(?::\d+)?$/i;

/** What a client has. A CA or a certificate implies TLS, and so does a token for another machine. */
export interface Secrets {
  readonly hasTls?: boolean;
  readonly hasToken?: boolean;
}

/** Completes `HOST` and `HOST:PORT` to a URL. Anything else is returned as it is. */
export function withScheme(
  endpoint: string,
  { hasTls = false, hasToken = false }: Secrets,
): string {
  const [whole, port] = HOST_AND_PORT.exec(endpoint) ?? [];
  // Leave a bare port number unchanged, or URL parsing would take it for an IP address.
  if (whole === undefined || /^\d+(:|$)/.test(whole)) return endpoint;
  const isSecure = hasTls || (hasToken && !LOOPBACK.test(whole));
  return `${isSecure ? 'https' : 'http'}://${whole}${port === undefined ? `:${CLIENT_PORT}` : ''}`;
}

/** Splits a comma-separated endpoint list. An empty list means the local cluster. */
export function endpointsIn(list = ''): readonly string[] {
  const endpoints = list.split(',').map((one) => one.trim());
  return endpoints.some((one) => one !== '') ? endpoints.filter(Boolean) : LOCAL_ENDPOINTS;
}

/** For options from the environment: how to read their certificates again. */
export const TLS_FILES = new WeakMap<ConnectOptions, () => TlsOptions>();

/** Reads connection settings from the environment. Explicit options take precedence. */
export function fromEnvironment(given: ConnectOptions): [readonly string[], ConnectOptions] {
  const { process } = globalThis;
  if (process?.getBuiltinModule === undefined) {
    throw new TypeError('connect: there are no environment variables here, so pass the URLs');
  }
  const read = (variable: string): string | undefined => {
    const file = process.env[variable];
    try {
      return file ? fileText(process.getBuiltinModule('node:fs').readFileSync(file)) : undefined;
    } catch (cause) {
      throw new TypeError(`connect: cannot read ${variable}: ${String(cause)}`, { cause });
    }
  };
  const { cacert, cert, key, tokenFile } = FILE_VARIABLES;
  const tls = (): TlsOptions => ({
    ca: given.ca ?? read(cacert),
    cert: given.cert ?? read(cert),
    key: given.key ?? (given.cert === undefined ? read(key) : undefined),
  });
  const options = {
    ...given,
    token: given.token ?? tokenOf(() => read(tokenFile)),
    ...tls(),
    timeoutMs: given.timeoutMs ?? timeoutIn(process.env['SYNOD_TIMEOUT']),
  };
  TLS_FILES.set(options, tls);
  return [endpointsIn(process.env['SYNOD_ENDPOINTS']), options];
}

/** A byte order mark gives the encoding, which is otherwise UTF-8. No package may do this here. */
function fileText(bytes: Buffer): string {
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[bytes.toString('hex', 0, 2)];
  const text = new TextDecoder(encoding).decode(bytes);
  if (!text.includes('\0')) return text;
  throw new Error('it has zero bytes, like UTF-16 without a byte order mark: save it as UTF-8');
}

/** Rereads the token file per request, keeping the last token while the file is being replaced. */
function tokenOf(read: () => string | undefined): (() => string) | undefined {
  const first = read()?.trim();
  if (first === undefined) return undefined;
  if (!isToken(first)) {
    throw new TypeError('connect: SYNOD_TOKEN_FILE must name a file with one ASCII token');
  }
  let token = first;
  return () => {
    try {
      const next = read()?.trim() ?? '';
      if (isToken(next)) token = next;
    } catch {
      // Keep the last token. The server rejects it if it is no longer valid.
    }
    return token;
  };
}

export function isToken(text: string): boolean {
  return /^[!-~]+$/.test(text);
}

function timeoutIn(text: string | undefined): number | undefined {
  if (!text) return undefined;
  if (durationMs(text) > 0) return durationMs(text);
  throw new TypeError(`connect: SYNOD_TIMEOUT must be a duration such as 10s, not "${text}"`);
}
