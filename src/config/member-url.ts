/**
 * Validates member URLs. `isPeerUrl` and `isClientUrl` check URLs from storage or from peers, so
 * they must never become stricter. `peerUrlProblem` and `clientUrlProblem` check user input from
 * the configuration or a request before it is stored, and may become stricter.
 */

export const MAX_URL_CHARS = 2_048;

/** Whether the URL is valid as a member's address for other replicas. */
export function isPeerUrl(url: string): boolean {
  return isOrigin(url);
}

/** Whether the URL is valid as a member's address for clients, which may be a TLS proxy's. */
export function isClientUrl(url: string): boolean {
  return isOrigin(url);
}

/** Whether the URL has only a scheme, a host and an optional port. Paths are not configurable. */
function isOrigin(url: string): boolean {
  const isShort = url.length <= MAX_URL_CHARS;
  // Avoid `URL.canParse`: on Node 20 it wrongly rejects Latin-1 letters after JIT optimization.
  return isShort && /^https?:\/\/[^/?#@\\\s]+\/?$/.test(url) && URL.parse(url) !== null;
}

/** The wildcard addresses, as `URL` normalizes them. */
const UNSPECIFIED = new Set(['0.0.0.0', '[::]', '[::ffff:0:0]']);

/** Validates a peer URL. Returns error text to append to the setting's name, or `undefined`. */
export function peerUrlProblem(text: string): string | undefined {
  return addressProblem(text, 'http://10.0.0.4:7601');
}

/** Validates a client URL. Returns error text to append to the setting's name, or `undefined`. */
export function clientUrlProblem(text: string): string | undefined {
  return addressProblem(text, 'http://10.0.0.4:7600');
}

function addressProblem(text: string, example: string): string | undefined {
  if (text.length > MAX_URL_CHARS) return `must have at most ${MAX_URL_CHARS} characters`;
  if (!/^https?:\/\//.test(text))
    return `must be a URL that begins with http:// or https://, such as ${example}`;
  if (URL.parse(text) === null) return `must be a valid URL, such as ${example}`;
  const { hostname, origin, password, username } = new URL(text);
  if (username !== '' || password !== '') return 'must not contain credentials';
  if (!isOrigin(text)) return `must have only a scheme, a host and a port, such as ${origin}`;
  if (UNSPECIFIED.has(hostname)) {
    return (
      `must be an address at which others can reach the replica, not ${hostname}: use the ` +
      `name or the address of its machine, such as ${example}`
    );
  }
  return /^169\.254\.|^\[fe[89ab]/.test(hostname) ? 'must not be a link-local address' : undefined;
}
