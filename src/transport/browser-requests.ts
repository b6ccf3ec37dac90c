/**
 * Detects requests from browsers. They are trusted less than other clients, because any web page
 * can make a browser connect to ports that are reachable only from the user's machine.
 */
import type { IncomingHttpHeaders } from 'node:http';

/** Matches a browser's User-Agent. Excludes PowerShell, and monitoring bots (`compatible`). */
const BROWSER = /^Mozilla\/5\.0 \((?!compatible)(?!.*PowerShell)/;

/**
 * Detects a browser, falling back on `Accept-Language`, which a page can change but not remove. A
 * same-origin GET over plain HTTP has no `Origin` or `Sec-Fetch-*`, and may fake `User-Agent`.
 */
export function isFromBrowser(headers: IncomingHttpHeaders): boolean {
  if (headers.origin !== undefined || headers['sec-fetch-site'] !== undefined) return true;
  if (BROWSER.test(headers['user-agent'] ?? '')) return true;
  const language = headers['accept-language'];
  return language !== undefined && !(language === '*' && isFetchOfProgram(headers));
}

/** The `Host` and `:authority` values of a browser's request. Empty for other clients. */
export function hostsOfBrowser(headers: IncomingHttpHeaders): readonly string[] {
  if (!isFromBrowser(headers)) return [];
  return [headers[':authority'], headers.host].filter((host) => typeof host === 'string');
}

/**
 * Detects `fetch` in Node, which sends `Sec-Fetch-Mode`, and in Deno, which accepts Brotli. Web
 * pages cannot set these headers, and browsers send them only together with `Sec-Fetch-Site`.
 */
function isFetchOfProgram(headers: IncomingHttpHeaders): boolean {
  return headers['sec-fetch-mode'] !== undefined || /\bbr\b/.test(`${headers['accept-encoding']}`);
}
