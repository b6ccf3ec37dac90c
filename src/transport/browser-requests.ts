/**
 * Detects requests from browsers. They are trusted less than other clients, because any web page
 * can make a browser connect to ports that are reachable only from the user's machine.
 */
import type { IncomingHttpHeaders } from 'node:http';

/** Matches a browser's User-Agent, but not PowerShell or monitors, which say `compatible`. */
const BROWSER = /^Mozilla\/5\.0 \((?!compatible)(?!.*PowerShell)/;

/**
 * A GET from a plain `http://` page to its own origin has neither `Origin` nor any `Sec-Fetch-*`,
 * and the page may replace `User-Agent`. It may replace `Accept-Language` too, but not remove it.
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
