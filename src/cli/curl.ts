/** Chooses the options and headers of the command that `--curl` prints. */
import { isUtf8 } from 'node:buffer';
import { durationMs } from '../client/duration.ts';
import { onTerminal } from '../process/terminal-text.ts';
import { formatCurl } from '../client/curl.ts';
import { shellWord } from '../client/shell-words.ts';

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
  const words: string[] = [];
  for (const name of ['cacert', 'cert', 'key'] as const) {
    const file = options[name];
    if (file !== undefined) words.push(`--${name}`, file);
  }
  if (options.timeout !== undefined)
    words.push('--max-time', `${durationMs(options.timeout) / 1000}`);
  for (const [name, value] of new Headers(init.headers)) {
    const isGenerated = name === IDEMPOTENCY_KEY && options.idempotencyKey === undefined;
    if (name !== TOKEN && !isGenerated) words.push('-H', `${name}: ${value}`);
  }
  const { tokenFile } = options;
  const token = tokenFile === undefined ? undefined : `$(cat ${shellWord(tokenFile)})`;
  const flags = '-sS --fail-with-body';
  return formatCurl({ url, method, flags, options: words, token, body: bodyOf(body) });
}

/** Returns the body as a string if a terminal can show it unchanged, and otherwise as bytes. */
function bodyOf(body: unknown): string | Uint8Array | undefined {
  if (typeof body !== 'string' && !(body instanceof Uint8Array)) return undefined;
  const bytes = Buffer.from(body);
  const text = bytes.toString();
  return isUtf8(bytes) && onTerminal(text) === text ? text : bytes;
}
