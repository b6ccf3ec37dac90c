/**
 * Looks up who made revisions. That is stored once, with the first client key that a revision
 * changed, so it needs no memory, and a delete of a million keys does not repeat it.
 */
import { tokenKey } from '../../kv/access/access-records.ts';
import { userKey } from '../../kv/access/user-records.ts';
import { USER_MARK } from '../../kv/access/users.ts';
import type { Authorship, KnownAuthorship } from '../../kv/authorship.ts';
import { isSystemKey } from '../../kv/system-records.ts';
import type { Authors, AuthorsQuery } from '../state/state.ts';
import { visitChanges } from './change-feed.ts';
import type { Contents } from './contents.ts';
import { authorshipIn, type StoredRecord } from './record.ts';
import { NEXT_TURN, type Task } from './task.ts';

export function* readAuthors(contents: Contents, query: AuthorsQuery): Task<Authors> {
  const { history } = contents;
  const search = new AuthorSearch(query);
  for (let offset = 0, { wanted } = search; wanted < Infinity; { wanted } = search) {
    const span = history.spanAfter(wanted - 1, offset);
    if (wanted <= history.oldestRevision) search.next(undefined);
    else if (span === undefined) search.next(search.unchecked);
    else {
      // The newest span can grow during the read, and is then read again.
      const [from, { length, revision }] = [offset, span];
      const visit = (record: StoredRecord): boolean => {
        if (record.offset >= from) search.visit(record);
        return search.wanted <= revision;
      };
      offset = span.offset + length;
      yield* visitChanges(contents, { offset: span.offset, length }, wanted - 1, visit);
      if (search.wanted < Infinity) yield NEXT_TURN;
    }
  }
  return yield* identify(contents, search.found);
}

/**
 * Only a name is stored with a revision. The record of the token or user has a history like any
 * key, and its version at that revision says who had the name then.
 */
function* identify(
  { history, index, reader }: Contents,
  found: ReadonlyMap<number, Authorship>,
): Task<Authors> {
  const authors = new Map<number, KnownAuthorship>(found);
  /** By name: the creation of the oldest holder so far, as the revisions go from new to old. */
  const oldest = new Map<string, number>();
  for (const [revision, authorship] of [...found].toReversed()) {
    const { name } = authorship;
    if (name === undefined) continue;
    const isUser = name.startsWith(USER_MARK);
    const newest = index.get(isUser ? userKey(name.slice(USER_MARK.length)) : tokenKey(name));
    if (revision <= history.oldestRevision) authors.delete(revision);
    if (newest === undefined || !authors.has(revision)) continue;
    let createdRevision = oldest.get(name) ?? newest.createRevision;
    if (createdRevision > revision) {
      const [record] = yield* reader.versionsAt([newest], revision);
      if (record === undefined) continue;
      createdRevision = record.createRevision;
      oldest.set(name, createdRevision);
      yield NEXT_TURN;
    }
    const isRemoved = newest.isDeleted || createdRevision !== newest.createRevision;
    authors.set(revision, { createdRevision, isRemoved, ...authorship });
  }
  return authors;
}

class AuthorSearch {
  readonly found = new Map<number, Authorship>();
  /** That of the wanted revision, while its keys are checked to decide about its note. */
  unchecked: Authorship | undefined;
  readonly #mayRead: AuthorsQuery['mayRead'];
  /** The revisions that are left, highest first. */
  readonly #revisions: number[];

  constructor({ mayRead, revisions }: AuthorsQuery) {
    this.#mayRead = mayRead;
    this.#revisions = [...new Set(revisions)].toSorted((a, b) => b - a);
  }

  get wanted(): number {
    return this.#revisions.at(-1) ?? Infinity;
  }

  visit(record: StoredRecord): void {
    while (record.revision > this.wanted) this.next(this.unchecked);
    if (record.revision < this.wanted || isSystemKey(record.key)) return;
    const authorship = this.unchecked ?? authorshipIn(record);
    if (authorship?.note === undefined || this.#mayRead === undefined) this.next(authorship);
    else if (this.#mayRead(record.key)) this.unchecked = authorship;
    else this.next({ ...authorship, note: undefined });
  }

  /** Ends the search for the wanted revision with this result. */
  next(authorship: Authorship | undefined): void {
    if (authorship !== undefined) this.found.set(this.wanted, authorship);
    this.unchecked = undefined;
    this.#revisions.pop();
  }
}
