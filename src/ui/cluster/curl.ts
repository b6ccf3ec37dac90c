/** Formats a request as a curl command. */
import { bytesOf, toBase64 } from '../../client/bytes.ts';
import { queryText, type Request } from '../../client/requests.ts';
import { KEYS } from '../../client/routes/kv.ts';
import { plainTextOf } from './plain-text.ts';

/** A request to show as a curl command. The same object is sent, so the two always match. */
export interface ShownCall extends Request {
  /** The name of the file that the body comes from. */
  readonly file?: string | undefined;
}

export interface CurlOptions {
  readonly replicaUrl: string;
  /** Adds a header that reads the token from the environment, so the command is safe to share. */
  readonly needsToken: boolean;
  /** curl flags to use instead of `--fail-with-body`. */
  readonly flags?: string | undefined;
}

/** Maximum body size to inline in the command. Larger bodies are read from a file. */
const INLINE_BYTES = 2_048;

export function curlOf(request: ShownCall, options: CurlOptions): string {
  const { headers = {}, method } = request;
  const { flags = '--fail-with-body', needsToken, replicaUrl } = options;
  const { data, pipe } = bodyOf(request);
  return [
    pipe,
    `curl ${flags}`,
    method === 'GET' ? undefined : `-X ${method}`,
    shellWord(`${replicaUrl}${readableTarget(request)}`),
    needsToken ? '-H "Authorization: Bearer $SYNOD_TOKEN"' : undefined,
    ...Object.entries(headers).map(headerOption),
    data,
  ]
    .filter((part) => part !== undefined)
    .join(' ');
}

/** Returns the path and query, leaving slashes in keys unescaped where that is safe. */
export function readableTarget({ path, query }: Request): string {
  const readable = path.replaceAll('%2F', '/');
  // Browsers, curl and proxies would normalize away `//`, `/./` and `/../` in a path.
  const isSafe = path.startsWith(KEYS) && !/\/\.{0,2}(\/|$)/.test(readable);
  return `${isSafe ? readable : path}${queryText(query).replaceAll('%2F', '/')}`;
}

function headerOption([name, value]: readonly [string, string | undefined]): string | undefined {
  const usual = name.replaceAll(/\b[a-z]/g, (letter) => letter.toUpperCase());
  return value === undefined ? undefined : `-H ${shellWord(`${usual}: ${value}`)}`;
}

function bodyOf({ body, file }: ShownCall): { readonly pipe?: string; readonly data?: string } {
  if (body === undefined) return {};
  const bytes = bytesOf(body);
  if (file !== undefined || bytes.length > INLINE_BYTES) {
    return { data: `--data-binary ${shellWord(`@${file ?? 'FILE_WITH_THE_VALUE'}`)}` };
  }
  const text = plainTextOf(bytes);
  // Use base64 for text with carriage returns or tabs, because terminals alter them on paste.
  if (text !== undefined && !/[\r\t]/.test(text)) return { data: `--data-raw ${shellWord(text)}` };
  return { pipe: `echo ${toBase64(bytes)} | base64 -d |`, data: '--data-binary @-' };
}

export function shellWord(text: string): string {
  return /^[\w./:=@%+,-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
