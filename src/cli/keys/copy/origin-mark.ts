/**
 * Tells the keys that an import wrote from those of Synod's own clients. The mark is the content
 * type of the key:
 *
 *     application/octet-stream; from=etcd-8e9e05c52164694d; sum=5d41402a
 *
 * It is written with the value, so it needs no other record and survives a copy that is cut off.
 * A client's write replaces it. The sum covers the value and the lease, for a client that keeps the
 * content type while it changes one of them.
 */
import { createHash } from 'node:crypto';

export interface Content {
  readonly value: Buffer;
  /** The lease's id in Synod. */
  readonly lease: string | undefined;
}

const SUM_DIGITS = 8;
const MARK = /^application\/octet-stream; from=([^;]+); sum=([0-9a-f]+)(?:; flags=\d+)?$/;

export function markOf(origin: string, content: Content, flags: string | undefined): string {
  const mark = `application/octet-stream; from=${origin}; sum=${sumOf(content)}`;
  return flags === undefined ? mark : `${mark}; flags=${flags}`;
}

/** Whether an import from `origin` wrote this, and nobody has changed it since. */
export function isCopy(origin: string, item: Content & { readonly contentType: string }): boolean {
  const [, from, sum] = MARK.exec(item.contentType) ?? [];
  return from === origin && sum === sumOf(item);
}

function sumOf({ lease = '', value }: Content): string {
  return createHash('sha256').update(`${lease} `).update(value).digest('hex').slice(0, SUM_DIGITS);
}
