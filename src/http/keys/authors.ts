/** The authors and notes of revisions, as far as a caller may see them. */
import type { Caller } from '../../api/caller.ts';
import type { StoreReader } from '../../storage/state/state.ts';
import { mayReadAccess, mayReadKey, mayReadRange, mayWriteKey } from '../../kv/access/rules.ts';
import { USER_MARK } from '../../kv/access/users.ts';
import type { KnownAuthorship } from '../../kv/authorship.ts';
import type { Key } from '../../kv/key.ts';
import type { AuthorJson } from './schemas.ts';

/** The fields that a response has for one revision. */
export interface Credit {
  readonly author: AuthorJson | undefined;
  readonly note: string | undefined;
}

export type Credits = ReadonlyMap<number, Credit>;

/** Whether the caller may know who has changed this key. */
export function mayKnowAuthor(caller: Caller, key: Key): boolean {
  return caller.has((rules) => mayReadAccess(rules) || mayWriteKey(rules, key));
}

/** `revisions` says for each revision whether the caller may know its author's name. */
export function readCredits(
  caller: Caller,
  store: StoreReader,
  revisions: ReadonlyMap<number, boolean>,
  done: (error: Error | undefined, credits: Credits) => void,
): void {
  const { rules } = caller;
  const readsAll =
    rules === undefined || mayReadRange(rules, { start: '', end: undefined }) === 'all';
  const mayRead = readsAll ? undefined : (key: Key): boolean => mayReadKey(rules, key);
  store.authors({ revisions: [...revisions.keys()], mayRead }, (error, authors) => {
    const credits = new Map<number, Credit>();
    for (const [revision, authorship] of authors) {
      const author = authorJson(authorship, revisions.get(revision) === true);
      credits.set(revision, { author, note: authorship.note && textOf(authorship.note) });
    }
    done(error, credits);
  });
}

export function authorJson(
  authorship: KnownAuthorship,
  mayKnowName: boolean,
): AuthorJson | undefined {
  const { createdRevision, isExpiry, isRemoved, name, subject } = authorship;
  if (isExpiry) return { type: 'expiry' };
  if (name === undefined || !mayKnowName) return undefined;
  const isUser = name.startsWith(USER_MARK);
  return {
    type: isUser ? 'user' : 'token',
    name: textOf(isUser ? name.slice(USER_MARK.length) : name),
    subject: subject && textOf(subject),
    createdRevision,
    removed: isRemoved === true || undefined,
  };
}

export function textOf(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString('utf8');
}
