/**
 * Tokens expire by cluster time, which stands still in a backup. Moving it on would also end the
 * leases and the keys with a TTL, so the expiries of tokens are moved back instead.
 */
import {
  decodeToken,
  encodeToken,
  type StoredToken,
  tokenKey,
} from '../kv/access/access-records.ts';
import { hasExpired, type Secret } from '../kv/access/token-secrets.ts';
import { type Flaw, quoted, RepairDraft } from '../kv/soundness/repair-draft.ts';
import { systemItem } from '../kv/system-records.ts';
import { replaceItems } from '../storage/directory/new-state.ts';
import { recordsOf } from '../storage/directory/state-repair.ts';
import type { Engine } from '../storage/engine/engine.ts';

/** A wall clock, and the cluster time at that moment. By default that is the state's own time. */
export interface StateClock {
  readonly wallMs: number;
  readonly clusterMs?: number | undefined;
}

/** How far the cluster time of a state has fallen behind, when the wall clock shows `nowMs`. */
export function ageOf(
  timeMs: number,
  { clusterMs = timeMs, wallMs }: StateClock,
  nowMs: number,
): number {
  return Math.max(0, clusterMs - timeMs + Math.max(0, nowMs - wallMs));
}

export function agedToken(token: StoredToken, ageMs: number): StoredToken {
  const aged = <One extends Secret>(secret: One): One => {
    const { expiry } = secret;
    if (expiry === undefined) return secret;
    const untilMs = Math.max(0, Math.floor(expiry.untilMs - ageMs));
    return { ...secret, expiry: { ttlMs: expiry.ttlMs, untilMs } };
  };
  return { ...aged(token), replaced: token.replaced?.map(aged) };
}

/** Returns the tokens that expire by it. An age of `Infinity` stands for one that is not known. */
export function ageTokens(engine: Engine, ageMs: number): readonly Flaw[] {
  const draft = new RepairDraft(recordsOf(engine));
  for (const [key, item] of draft.under(tokenKey(''))) {
    const before = decodeToken(item.value);
    if (before.expiry === undefined && !before.replaced?.length) continue;
    const token = agedToken(before, ageMs);
    draft.changes.set(key, systemItem(item, encodeToken(token), item.revision));
    if (hasExpired(before, engine.timeMs) || !hasExpired(token, engine.timeMs)) continue;
    const name = `the token ${quoted(key.slice(tokenKey('').length))}`;
    draft.note(
      ageMs === Infinity
        ? `${name} may have expired, since the backup has no date`
        : `${name} has expired since`,
      'it needs "synod access renew"',
    );
  }
  replaceItems(engine, engine.meta, draft.changes);
  return draft.flaws;
}
