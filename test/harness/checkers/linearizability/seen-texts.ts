/**
 * All texts that any `get` returned, for comparing the present text with them. Only the part that
 * can still grow into one of them matters. A place is a number that stands for a beginning of a
 * returned text. All texts that are not such a beginning share the place `NOWHERE`, and appending
 * never leads out of it.
 *
 * The texts are stored in a tree with shared beginnings. So a step takes time in proportion to the
 * length of the appended text, however long the whole text is.
 */

export type TextPosition = number;

export const NOWHERE: TextPosition = -1;

/**
 * The part of a text after its parent, up to the point at which texts differ or one of them ends.
 */
interface Branch {
  readonly number: number;
  /** Any text that contains this branch, and the range of its characters. */
  readonly text: string;
  from: number;
  readonly to: number;
  /** Children by their first character. */
  readonly children: Map<string, Branch>;
}

export class SeenTexts {
  readonly #branches: Branch[] = [];
  readonly #root = this.#newBranch('', 0, 0);
  /** For each text, the branch at which it ends. */
  readonly #branchOf = new Map<string, Branch>();
  readonly #placesOfEach: number;

  constructor(texts: Iterable<string>) {
    // Adds the longest text first, so that texts that are its beginnings only split its branch.
    const longestFirst = [...new Set(texts)].toSorted((a, b) => b.length - a.length);
    for (const text of longestFirst) this.#branchOf.set(text, this.#add(text));
    this.#placesOfEach = 1 + (longestFirst[0]?.length ?? -1);
  }

  positionOf(text: string): TextPosition {
    const branch = this.#branchOf.get(text);
    if (branch !== undefined) return branch.number * this.#placesOfEach + text.length;
    return this.#placesOfEach === 0 ? NOWHERE : this.appended(0, text);
  }

  /** The place after appending `more` to the text at `place`. */
  appended(place: TextPosition, more: string): TextPosition {
    if (place === NOWHERE) return NOWHERE;
    let branch = this.#branchAt(place);
    let length = place % this.#placesOfEach;
    for (let done = 0; done < more.length;) {
      if (length === branch.to) {
        const child = branch.children.get(more[done] ?? '');
        if (child === undefined) return NOWHERE;
        branch = child;
      }
      const count = Math.min(branch.to - length, more.length - done);
      if (!branch.text.startsWith(more.slice(done, done + count), length)) return NOWHERE;
      length += count;
      done += count;
    }
    return branch.number * this.#placesOfEach + length;
  }

  /** `undefined` for `NOWHERE`. */
  textAt(place: TextPosition): string | undefined {
    if (place === NOWHERE) return undefined;
    return this.#branchAt(place).text.slice(0, place % this.#placesOfEach);
  }

  #branchAt(place: TextPosition): Branch {
    return this.#branches[Math.floor(place / this.#placesOfEach)] ?? this.#root;
  }

  #newBranch(text: string, from: number, to: number): Branch {
    const number = this.#branches.length;
    const branch = { number, text, from, to, children: new Map<string, Branch>() };
    this.#branches.push(branch);
    return branch;
  }

  #add(text: string): Branch {
    let branch = this.#root;
    let length = 0;
    while (length < text.length) {
      const first = text[length] ?? '';
      const child = branch.children.get(first);
      if (child === undefined) {
        const last = this.#newBranch(text, length, text.length);
        branch.children.set(first, last);
        return last;
      }
      const end = endOfCommon(child, text);
      branch = end === child.to ? child : this.#split(branch, child, end);
      length = end;
    }
    return branch;
  }

  /** Splits off the part up to `end` as a new parent branch. */
  #split(parent: Branch, child: Branch, end: number): Branch {
    const upper = this.#newBranch(child.text, child.from, end);
    parent.children.set(child.text[child.from] ?? '', upper);
    upper.children.set(child.text[end] ?? '', child);
    child.from = end;
    return upper;
  }
}

/** How far `other` agrees with this branch. It must agree with everything before. */
function endOfCommon({ text, from, to }: Branch, other: string): number {
  const most = Math.min(to, other.length);
  if (other.startsWith(text.slice(from, most), from)) return most;
  let end = from;
  while (end < most && text[end] === other[end]) end += 1;
  return end;
}
