/** Finds the token in a request. */
import type { IncomingMessage } from 'node:http';

const BEARER = /^Bearer +([\x21-\x7e]+) *$/i;

/** A request with two tokens could mean either of them, so it has none. */
export function bearerOf({ headers, rawHeaders }: IncomingMessage): string | undefined {
  if (headers.authorization === undefined) return undefined;
  let found: string | undefined;
  for (let at = 0; at < rawHeaders.length; at += 2) {
    if (rawHeaders[at]?.toLowerCase() !== 'authorization') continue;
    if (found !== undefined) return undefined;
    found = rawHeaders[at + 1] ?? '';
  }
  return found === undefined ? undefined : BEARER.exec(found)?.[1];
}
