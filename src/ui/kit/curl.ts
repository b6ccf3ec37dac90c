/** Chooses the URL, headers and body of the curl commands that the web UI shows. */
import { bytesOf } from '../../client/bytes.ts';
import { type CurlRequest, formatCurl } from '../../client/curl.ts';
import { queryText, type Request } from '../../client/requests.ts';
import { KEYS } from '../../client/routes/kv.ts';
import { plainTextOf } from './plain-text.ts';

/** An API request that the UI both sends and shows as a curl command, so the two always match. */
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
  return formatCurl({
    url: `${replicaUrl}${readableTarget(request)}`,
    method,
    flags,
    options: Object.entries(headers).flatMap(headerOption),
    token: needsToken ? '$SYNOD_TOKEN' : undefined,
    body: bodyOf(request),
  });
}

/** Returns the path and query, leaving slashes in keys unescaped where that is safe. */
export function readableTarget({ path, query }: Request): string {
  const readable = path.replaceAll('%2F', '/');
  // Browsers, curl and proxies would normalize away `//`, `/./` and `/../` in a path.
  const isSafe = path.startsWith(KEYS) && !/\/\.{0,2}(\/|$)/.test(readable);
  return `${isSafe ? readable : path}${queryText(query).replaceAll('%2F', '/')}`;
}

function headerOption([name, value]: readonly [string, string | undefined]): readonly string[] {
  const usual = name.replaceAll(/\b[a-z]/g, (letter) => letter.toUpperCase());
  return value === undefined ? [] : ['-H', `${usual}: ${value}`];
}

function bodyOf({ body, file, path }: ShownCall): CurlRequest['body'] {
  if (body === undefined) return undefined;
  const bytes = bytesOf(body);
  if (file !== undefined || bytes.length > INLINE_BYTES) {
    return { file: file ?? (path.startsWith(KEYS) ? 'FILE_WITH_THE_VALUE' : 'FILE_WITH_THE_JSON') };
  }
  const text = plainTextOf(bytes);
  // Use base64 for text with carriage returns or tabs, because terminals alter them on paste.
  return text === undefined || /[\r\t]/.test(text) ? bytes : text;
}
