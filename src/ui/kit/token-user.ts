/**
 * Ends the session when the token is forgotten, or replaced by somebody else's. A renewed secret of
 * the same token keeps the session, so that an expiry costs nobody their drafts.
 */
import { batch } from '@preact/signals';
import { restartRoute, route } from '../app/route.ts';
import { endSession } from '../app/session.ts';
import { type Rights, rights, tokenChanges } from './access.ts';
import { live } from './live.ts';
import { NOTHING_SEEN } from './observations.ts';
import { reports } from './reports.ts';

/** The parameters of an address that hold a search, and not the place that is shown. */
const SEARCH = new Set(['part', 'start']);

/** Whose session this is. Unlike `rights`, it still says so after the token has expired. */
let user: string | undefined;

/** Learns the user of a token that the tab kept over a reload. */
export function noteUser(known: Rights | undefined): void {
  user ??= userOf(known);
}

function userOf(known: Rights | undefined): string | undefined {
  return known?.name === undefined ? undefined : JSON.stringify([known.name, known.subject]);
}

tokenChanges.subscribe(() => {
  const last = user;
  user = userOf(rights.peek());
  if (last === undefined || last === user) return;
  // Whoever enters another token often does so to see this very place.
  const { path, query } = route.peek();
  const place = Object.fromEntries([...query].filter(([name]) => !SEARCH.has(name)));
  batch(() => {
    endSession();
    live.value = { ...NOTHING_SEEN, failure: undefined };
    reports.value = { value: undefined, failure: undefined };
    if (user === undefined) restartRoute(path.slice(0, 1), {});
    else restartRoute(path, place);
  });
});
