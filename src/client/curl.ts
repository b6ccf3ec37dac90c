/** Formats a request as a curl command, for the CLI and the web UI. */
import { toBase64 } from './bytes.ts';
import { shellCommand, shellWord } from './shell-words.ts';

export interface CurlRequest {
  readonly url: string;
  readonly method: string;
  /** curl arguments: `flags` (already shell-quoted) go before the HTTP method, `options` after. */
  readonly flags: string;
  readonly options: readonly string[];
  /** A shell expression that expands to the token, so that the command never shows it. */
  readonly token: string | undefined;
  /** The request body. A string is inlined in the command, and bytes are piped in via base64. */
  readonly body: string | Uint8Array | { readonly file: string } | undefined;
}

export function formatCurl({ body, flags, method, options, token, url }: CurlRequest): string {
  const words = [...(method === 'GET' ? [] : ['-X', method]), ...options];
  const isPiped = body instanceof Uint8Array;
  if (typeof body === 'string') words.push('--data-raw', body);
  else if (body !== undefined) words.push('--data-binary', isPiped ? '@-' : `@${body.file}`);
  const pipe = isPiped ? `echo ${toBase64(body)} | base64 -d |` : '';
  // Other users can see the arguments of curl, but not those of `printf`, which the shell runs itself.
  if (token !== undefined) words.push('-H', isPiped ? '@/dev/fd/3' : '@-');
  const curl = [pipe, 'curl', flags, shellCommand(words), shellWord(url)].filter(Boolean).join(' ');
  if (token === undefined) return curl;
  return `${tokenPipe(token)} ${isPiped ? `{ ${curl}; } 3<&0` : curl}`;
}

/** The start of a pipeline that gives a token to `curl -H @-`. */
export function tokenPipe(token: string): string {
  return `printf 'Authorization: Bearer %s' "${token}" |`;
}
