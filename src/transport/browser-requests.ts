/**
 * Tells the requests of browsers from those of programs. Any web page can make a browser connect to
 * ports that only the user's machine reaches, so browsers are trusted less.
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

/** The hosts that a browser has named in this request. Empty if a program has sent it. */
export function hostsOfBrowser(headers: IncomingHttpHeaders): readonly string[] {
  if (!isFromBrowser(headers)) return [];
  return [headers[':authority'], headers.host].filter((host) => typeof host === 'string');
}

/**
 * Node's `fetch` sends `Sec-Fetch-Mode`, and Deno's offers Brotli. A page can set neither header,
 * and a browser does either only together with `Sec-Fetch-Site`.
 */
function isFetchOfProgram(headers: IncomingHttpHeaders): boolean {
  return headers['sec-fetch-mode'] !== undefined || /\bbr\b/.test(`${headers['accept-encoding']}`);
}
