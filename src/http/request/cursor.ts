/**
 * A cursor says where the next page of a list begins: the revision, the key, and a digest of the
 * request. Cursors of another request or of another cluster are refused.
 */
import { createHash } from 'node:crypto';
import { parseWhole } from './numbers-and-durations.ts';
import { notDone } from '../response/outcome.ts';
import { Problem } from '../problem.ts';
import type { Key } from '../../kv/key.ts';

export interface Cursor {
  readonly revision: number;
  readonly next: Key;
}

const DIGEST_CHARS = 16;
const CURSOR = /^(\d{1,16})\.([0-9a-f]{16})\.([\s\S]*)$/;

/** Hashes the request parameters that must stay the same across all pages of a list. */
export function digestOf(parts: readonly (string | number | boolean | undefined)[]): string {
  const text = JSON.stringify(parts.map((part) => part ?? null));
  return createHash('sha256').update(text).digest('hex').slice(0, DIGEST_CHARS);
}

export function formatCursor(cursor: Cursor, digest: string): string {
  const text = `${cursor.revision}.${digest}.${cursor.next}`;
  return Buffer.from(text, 'latin1').toString('base64url');
}

/**
 * Parses a pagination cursor and checks its digest, which covers `clusterId`. A replica that does
 * not know its cluster id yet reports that it is not ready, rather than that the cursor is invalid.
 */
export function parseCursor(
  text: string | undefined,
  digest: string,
  clusterId: string | undefined,
): Cursor | undefined {
  if (text === undefined) return undefined;
  if (clusterId === undefined) throw notDone('notReady');
  const match = CURSOR.exec(Buffer.from(text, 'base64url').toString('latin1'));
  const revision = parseWhole(match?.[1] ?? '');
  const next = match?.[3];
  if (revision === undefined || next === undefined) {
    throw new Problem(
      'invalid_cursor',
      '`cursor` must be the `next` value of an earlier response, unchanged',
    );
  }
  if (match?.[2] !== digest) {
    throw new Problem(
      'invalid_cursor',
      '`cursor` comes from a request with other parameters: keep them the same on every page',
    );
  }
  return { revision, next };
}

/** The error for a cursor whose revision is ahead of the store, as happens after a restore. */
export function restoredSinceCursor(): Problem {
  return new Problem(
    'invalid_cursor',
    '`cursor` is from before the store was restored: start again without it',
  );
}
