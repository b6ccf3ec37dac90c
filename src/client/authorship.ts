/** Who made a revision, and its note. Names, subjects and notes are users' text: escape them. */
import { SynodError } from './errors.ts';

export interface Author {
  readonly type: 'token' | 'user' | 'expiry';
  /** The name of the token or user. */
  readonly name?: string;
  /** The subject of the JWT that stood for the token. */
  readonly subject?: string;
}

/** Each field is absent if the revision has none, or if the caller may not see it. */
export interface Authorship {
  readonly author?: Author | undefined;
  readonly note?: string | undefined;
}

export interface NoteOptions {
  /** Up to 1,024 bytes of text, which the history shows. It needs cluster level 8. */
  readonly note?: string | undefined;
}

/** The note of some writes, which go without it if the cluster is too old to keep it. */
export class OptionalNote {
  /** Whether a write has succeeded only without the note. */
  isDropped = false;
  readonly #text: string | undefined;

  constructor(text?: string) {
    this.#text = text;
  }

  /** `write` must be guarded by revisions, because its second call has a new idempotency key. */
  async attach<Result>(write: (note: string | undefined) => Promise<Result>): Promise<Result> {
    if (this.#text === undefined || this.isDropped) return write(undefined);
    try {
      return await write(this.#text);
    } catch (error) {
      // Replicas before 0.8.0 answer 400. Any other cause of these refusals repeats itself below.
      const mayBeNote =
        error instanceof SynodError && (error.code === 'level_too_low' || error.status === 400);
      if (!mayBeNote) throw error;
    }
    const result = await write(undefined);
    this.isDropped = true;
    return result;
  }
}
