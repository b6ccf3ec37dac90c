/** Who made the revisions that a plan covers: the first few with their notes, the rest counted. */
import type { RevisionOrigin } from '../../../client/routes/kv.ts';
import type { Output } from '../../output.ts';
import { amount } from '../../progress.ts';
import { authorText, noteText } from '../authorship-text.ts';

const LISTED_REVISIONS = 10;
const COUNTED_AUTHORS = 10;

export class UndoneRevisions {
  /** Set if the plan may reverse further revisions, which were not looked at. */
  isCut = false;
  readonly #listed: RevisionOrigin[] = [];
  readonly #counts = new Map<string, number>();
  #unlisted = 0;

  /** A revision with neither an author nor a note is only counted. */
  readonly add = ({ author, note, revision, time }: RevisionOrigin): void => {
    if ((author ?? note) !== undefined && this.#listed.length < LISTED_REVISIONS)
      return void this.#listed.push({ revision, ...(time && { time }), author, note });
    this.#unlisted += 1;
    if (!author) return;
    const text = authorText(author);
    const name = this.#counts.has(text) || this.#counts.size < COUNTED_AUTHORS ? text : 'others';
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
  };

  /** The fields for the summary of `--json`. */
  get json(): object {
    if (this.#listed.length === 0) return {};
    return { undone: this.#listed, undoneTruncated: this.#unlisted > 0 || this.isCut };
  }

  /** Prints to standard error, because scripts read each line of standard output as a key. */
  show(out: Output): void {
    for (const { author, note, revision } of this.#listed) {
      const by = author ? ` by ${authorText(author)}` : '';
      const noted = note ? `, with the note: ${noteText(note, out.hasNotesOnTerminal)}` : '';
      out.note(`Revision ${revision}${by}${noted}`);
    }
    if (this.#listed.length === 0) return;
    const counts = [...this.#counts].map(([name, count]) => `, ${amount(count, `by ${name}`)}`);
    if (this.#unlisted > 0) out.note(`... and ${amount(this.#unlisted, 'more')}${counts.join('')}`);
    if (this.isCut) out.note('This may also reverse older revisions, by other authors.');
  }
}
