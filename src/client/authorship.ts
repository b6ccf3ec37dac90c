/** Who made a revision or holds a lock. All names and notes are users' text: escape them. */

export interface Author {
  readonly type: 'token' | 'user' | 'expiry';
  /** The name of the token or user. */
  readonly name?: string;
  /** The subject of the JWT that stood for the token. */
  readonly subject?: string;
  /** The revision that created the token or user. A later one of the same name has another. */
  readonly createdRevision?: number;
  /** Set if the token or user has been removed since. */
  readonly removed?: true;
}

/** Each field is absent if the revision has none, or if the caller may not see it. */
export interface Authorship {
  readonly author?: Author | undefined;
  readonly note?: string | undefined;
}

/** Who holds a lock. Each field is absent if the lock has none, or if the caller may not see it. */
export interface LockClaim {
  readonly author?: Author | undefined;
  /** The `process` that the holder has named. */
  readonly process?: string | undefined;
}

/** The server's limit, which the client cannot import. A test holds the two together. */
export const MAX_NOTE_BYTES = 1024;

export interface NoteOptions {
  /** Why the write is made, in up to 1,024 bytes. It goes to the history or the audit log. */
  readonly note?: string | undefined;
}
