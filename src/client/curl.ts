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
  const bearer = token === undefined ? '' : `-H "Authorization: Bearer ${token}"`;
  return [pipe, 'curl', flags, shellCommand(words), bearer, shellWord(url)]
    .filter(Boolean)
    .join(' ');
}
