/**
 * Tracks which part of a prefix the token may read. Lists and watches silently leave out the rest, so
 * a mirror must start over when that part changes.
 *
 * A replica names the part in a header, and ends a mirror's stream when it changes.
 */
import { bytesOf, fromBase64, toLatin1 } from './bytes.ts';
import { SynodError } from './errors.ts';
import type { Key } from './names.ts';
import type { CallOptions, Requests } from './requests.ts';
import { AUTH, type OwnRule } from './routes/auth.ts';
import { type BufferedCall, send } from './routes/call.ts';

export const READABLE = 'synod-readable';
export const ALL = 'all';

/** Calls `onPart` if the response to a list lacks keys that the token may not read. */
export function ifPartial<Page>(list: BufferedCall<Page>, onPart: () => void): BufferedCall<Page> {
  return {
    ...list,
    parse(response) {
      if ((response.header(READABLE) ?? ALL) !== ALL) onPart();
      return list.parse(response);
    },
  };
}

export class ReadablePart {
  readonly #requests: Requests;
  #part = ALL;

  constructor(requests: Requests) {
    this.#requests = requests;
  }

  /** Whether the part that was noted last is the whole prefix. */
  get isAll(): boolean {
    return this.#part === ALL;
  }

  /** Notes the part that a response with this header shows, and tells if it is a new one. */
  hasChanged(header: string | null): boolean {
    const before = this.#part;
    this.#part = header ?? ALL;
    return this.#part !== before;
  }

  /** Tells which keys the part that was noted last includes: none, if that cannot be found out. */
  async membership(call: CallOptions): Promise<(key: Key) => boolean> {
    if (this.isAll) return () => true;
    const rules = await this.#rules(call);
    return (key) => rules.some((rule) => letsRead(rule, toLatin1(bytesOf(key))));
  }

  async #rules(call: CallOptions): Promise<readonly OwnRule[]> {
    try {
      return (await send(this.#requests, AUTH.self(call))).rules;
    } catch (error) {
      // A proxy may hide the route.
      const isHidden =
        error instanceof SynodError && (error.status === 404 || error.status === 403);
      if (isHidden) return [];
      throw error;
    }
  }
}

/** `key` has one character for each byte, so that it compares as in the store. */
function letsRead({ keys, keys64, range, withoutRead }: OwnRule, key: string): boolean {
  if (withoutRead === true) return false;
  const prefix = boundOf(keys, keys64);
  if (range === undefined) return prefix !== undefined && key.startsWith(prefix);
  const [start = '', end] = [boundOf(range.start, range.start64), boundOf(range.end, range.end64)];
  return key >= start && (end === undefined || key < end);
}

function boundOf(text: string | undefined, base64: string | undefined): string | undefined {
  const bound = base64 === undefined ? text : fromBase64(base64);
  return bound === undefined ? undefined : toLatin1(bytesOf(bound));
}
