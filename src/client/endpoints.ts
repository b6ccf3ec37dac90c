/**
 * Picks the replica for the next request: the leader if known, because the others would only
 * forward to it. Only URLs supplied by the caller are used, so a response cannot trick the client
 * into sending its access token to another host.
 */

/** How long an unresponsive replica is skipped, unless all the others fail too. */
const AVOIDED_MS = 5_000;

export class Endpoints {
  readonly all: readonly string[];
  readonly #silentSinceMs = new Map<string, number>();
  /** For each replica, when the newest request that it has answered was sent. */
  readonly #answeredMs = new Map<string, number>();
  #current: string;

  constructor(urls: readonly string[]) {
    this.all = urls.map(baseOf);
    const [first] = this.all;
    if (first === undefined) throw new TypeError('connect needs the URL of at least one replica');
    this.#current = first;
  }

  get current(): string {
    return this.#current;
  }

  /** Fails over from `endpoint` to the next one. `isSilent` means it sent no response at all. */
  leave(endpoint: string, isSilent: boolean): void {
    if (isSilent) this.#silentSinceMs.set(endpoint, performance.now());
    // A concurrent request may already have switched to another endpoint.
    if (endpoint !== this.#current) return;
    const at = this.all.indexOf(endpoint);
    const others = [...this.all.slice(at + 1), ...this.all.slice(0, at)];
    this.#current = others.find((one) => !this.#isAvoided(one)) ?? others[0] ?? endpoint;
  }

  /** Switches to the leader URL named in a response, if it is a known, responsive endpoint. */
  follow(leader: string | null): void {
    const found = leader === null ? undefined : this.all.find((one) => isSameOrigin(one, leader));
    if (found !== undefined && !this.#isAvoided(found)) this.#current = found;
  }

  noteAnswer(endpoint: string, sentAtMs: number): void {
    if (!this.hasAnsweredSince(endpoint, sentAtMs)) this.#answeredMs.set(endpoint, sentAtMs);
  }

  /** Whether the replica has answered a request that was sent after `sinceMs`. */
  hasAnsweredSince(endpoint: string, sinceMs: number): boolean {
    return (this.#answeredMs.get(endpoint) ?? -Infinity) > sinceMs;
  }

  #isAvoided(endpoint: string): boolean {
    const sinceMs = this.#silentSinceMs.get(endpoint);
    return sinceMs !== undefined && performance.now() - sinceMs < AVOIDED_MS;
  }
}

/** Returns the base URL with no trailing slash. Keeps the path, for a cluster behind a proxy. */
function baseOf(text: string): string {
  if (!isUrl(text) || !/^https?:/i.test(text)) {
    throw new TypeError(
      `"${text}" is not the URL of a replica: write it like http://127.0.0.1:7600`,
    );
  }
  const { origin, password, pathname, username } = new URL(text);
  if (username !== '' || password !== '') {
    throw new TypeError(`the URL of ${origin} takes no user or password: give a token instead`);
  }
  return `${origin}${pathname.replace(/\/+$/, '')}`;
}

function isSameOrigin(one: string, other: string): boolean {
  return isUrl(other) && new URL(one).origin === new URL(other).origin;
}

/** On Node 20, `URL.canParse` may refuse Latin-1 letters, and older browsers lack `URL.parse`. */
function isUrl(text: string): boolean {
  try {
    return new URL(text).href !== '';
  } catch {
    return false;
  }
}
