/**
 * Tracks which part of a prefix the token may read. Lists and watches silently leave out the rest, so
 * a mirror must start over when that part changes.
 *
 * A replica names the part in a header, and ends a mirror's stream when it changes. Replicas up to
 * 0.6.0 are asked for the token's rules instead, and end a stream only if the part shrinks.
 */
import { SynodError } from './errors.ts';
import type { CallOptions, Requests } from './requests.ts';
import { AUTH } from './routes/auth.ts';
import { send } from './routes/call.ts';

export const READABLE = 'synod-readable';
export const ALL = 'all';

export class ReadablePart {
  readonly #requests: Requests;
  readonly #prefix: string;
  /** The two kinds of replicas describe one part differently, and both serve during an upgrade. */
  #known: { header?: string; rules?: string } = { header: ALL, rules: ALL };

  constructor(requests: Requests, prefix: string) {
    this.#requests = requests;
    this.#prefix = prefix;
  }

  /** Whether a stream with this header would go on if the part grew. */
  mayGrowSilently(header: string | null): boolean {
    return header === null && this.#known.rules !== ALL;
  }

  /** Notes the part that a response with this header shows, and tells if it may be a new one. */
  async hasChanged(header: string | null, call: CallOptions): Promise<boolean> {
    const source = header === null ? 'rules' : 'header';
    const part = header ?? (await this.#fromRules(call));
    if (this.#known[source] === part) return false;
    if (this.#known[source] !== undefined) this.#known = {};
    this.#known[source] = part;
    return true;
  }

  async #fromRules(call: CallOptions): Promise<string> {
    if (!this.#requests.hasCredentials) return ALL;
    try {
      const { rules } = await send(this.#requests, AUTH.self(call));
      const isWhole = rules.some(({ keys }) => keys !== undefined && this.#prefix.startsWith(keys));
      return isWhole ? ALL : JSON.stringify(rules);
    } catch (error) {
      // The oldest replicas lack the route, and a proxy may hide it.
      if (error instanceof SynodError && (error.status === 404 || error.status === 403)) return ALL;
      throw error;
    }
  }
}
