/** Formats a request as a curl command, for `--curl`. */
import { isUtf8 } from 'node:buffer';
import { onTerminal } from '../process/terminal-text.ts';
import { msIn } from '../client/environment.ts';
import { shellCommand, shellWord } from './shell-words.ts';

export interface CurlOptions {
  /** The printed command reads the token from this file, so the token is never shown. */
  readonly tokenFile?: string | undefined;
  readonly cacert?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** `timeout` and `idempotencyKey` are set only if the user passed them. */
  readonly timeout?: string | undefined;
  readonly idempotencyKey?: string | undefined;
}

const TOKEN = 'authorization';
/** Generated idempotency keys are omitted, so each run of the printed command is a new write. */
const IDEMPOTENCY_KEY = 'idempotency-key';

export function curlCommand(url: string, init: RequestInit, options: CurlOptions): string {
  const { body, method = 'GET' } = init;
  const words = ['curl', '-sS', '--fail-with-body'];
  if (method !== 'GET') words.push('-X', method);
  for (const name of ['cacert', 'cert', 'key'] as const) {
    const file = options[name];
    if (file !== undefined) words.push(`--${name}`, file);
  }
  if (options.timeout !== undefined) words.push('--max-time', `${msIn(options.timeout) / 1000}`);
  for (const [name, value] of new Headers(init.headers)) {
    const isDrawn = name === IDEMPOTENCY_KEY && options.idempotencyKey === undefined;
    if (name !== TOKEN && !isDrawn) words.push('-H', `${name}: ${value}`);
  }
  const token =
    options.tokenFile === undefined
      ? ''
      : ` -H "Authorization: Bearer $(cat ${shellWord(options.tokenFile)})"`;
  const bytes = bytesOf(body);
  if (bytes === undefined) return `${shellCommand(words)}${token} ${shellWord(url)}`;
  if (isUtf8(bytes) && onTerminal(bytes.toString()) === bytes.toString()) {
    return `${shellCommand([...words, '--data-raw', bytes.toString()])}${token} ${shellWord(url)}`;
  }
  const source = `echo ${bytes.toString('base64')} | base64 -d | `;
  return `${source}${shellCommand([...words, '--data-binary', '@-'])}${token} ${shellWord(url)}`;
}

function bytesOf(body: unknown): Buffer | undefined {
  if (typeof body === 'string') return Buffer.from(body);
  return body instanceof Uint8Array ? Buffer.from(body) : undefined;
}
