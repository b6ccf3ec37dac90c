/**
 * Checks the addresses of members. `isPeerUrl` and `isClientUrl` check stored addresses and those
 * from peers: what they accept, they must always accept. `peerUrlProblem` and `clientUrlProblem`
 * check what a person wrote, in the configuration or in a request, before it is stored. They can
 * become stricter.
 */

export const MAX_URL_CHARS = 2_048;

/** The address for other replicas. */
export function isPeerUrl(url: string): boolean {
  return isOrigin(url);
}

/** The address for clients, which may be that of a proxy with TLS. */
export function isClientUrl(url: string): boolean {
  return isOrigin(url);
}

/** Only a scheme, a host and perhaps a port: the paths are fixed. */
function isOrigin(url: string): boolean {
  const isShort = url.length <= MAX_URL_CHARS;
  // On Node 20, `URL.canParse` refuses Latin-1 letters once its caller is optimized.
  return isShort && /^https?:\/\/[^/?#@\\\s]+\/?$/.test(url) && URL.parse(url) !== null;
}

/** In the spelling of `URL`. */
const UNSPECIFIED = new Set(['0.0.0.0', '[::]', '[::ffff:0:0]']);

/**
 * Why peers cannot use this address, to follow the name of the setting; `undefined` if they can.
 */
export function peerUrlProblem(text: string): string | undefined {
  return addressProblem(text, 'http://10.0.0.4:7601');
}

/** The same for clients. */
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
