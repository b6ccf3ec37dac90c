/** Keeps a mirror of each prefix, and makes one revision out of them without reading the keys again. */
import type { Mirror, MirrorEvent } from '../../client/client.ts';
import type { Item } from '../../client/item.ts';
import { partlyReadable } from '../keys/partial-lists.ts';
import type { Session } from '../session.ts';
import { type Prefix, type PrefixesRead, readPrefixes } from './prefixes.ts';

interface Mirrored {
  readonly prefix: string;
  readonly mirror: Mirror;
  /** The changes since `read` has copied the mirror. Undefined between reads. */
  later: MirrorEvent[] | undefined;
}

export class MirroredPrefixes {
  readonly #session: Session;
  readonly #all: Mirrored[] = [];

  constructor(session: Session) {
    this.#session = session;
  }

  get mirrors(): readonly Mirror[] {
    return this.#all.map(({ mirror }) => mirror);
  }

  async add(
    prefix: string,
    onChange: () => void,
    onStatus: (isCurrent: boolean) => void,
  ): Promise<void> {
    const mirror = await this.#session.client.mirror(prefix, {
      // `read` refuses a part, in the CLI's own words.
      allowPartial: true,
      onChange: (event) => {
        this.#all.find((one) => one.mirror === mirror)?.later?.push(event);
        onChange();
      },
      onStatus,
    });
    this.#all.push({ prefix, mirror, later: undefined });
  }

  /** The prefixes at the revision of the mirror that is furthest ahead. */
  async read(): Promise<PrefixesRead> {
    const part = this.#all.find(({ mirror }) => !mirror.isWhole);
    if (part !== undefined) throw partlyReadable(part.prefix);
    const revision = Math.max(...this.mirrors.map((mirror) => mirror.revision));
    try {
      const prefixes = await Promise.all(this.#all.map((one) => this.#at(revision, one)));
      if (prefixes.every((one) => one !== undefined)) return { revision, prefixes };
    } finally {
      for (const one of this.#all) one.later = undefined;
    }
    const names = this.#all.map(({ prefix }) => prefix);
    return readPrefixes(this.#session, names);
  }

  /** Undefined if a compaction or a restore has come in between. */
  async #at(revision: number, mirrored: Mirrored): Promise<Prefix | undefined> {
    const { mirror, prefix } = mirrored;
    const [items, since] = [mirror.values(), mirror.revision];
    if (since === revision) return { prefix, items };
    const later: MirrorEvent[] = [];
    mirrored.later = later;
    const last = await this.#lastChange(prefix, since, revision);
    if (last === undefined) return undefined;
    if (last === since) return { prefix, items };
    await mirror.waitFor(last);
    const end = later.findIndex((event) => event.revision === last);
    if (end < 0 || !mirror.isWhole) return undefined;
    const byKey = new Map<string, Item>(items.map((item) => [item.key, item]));
    for (const { key, value } of later.slice(0, end + 1).flatMap(({ changes }) => changes)) {
      if (value === undefined) byKey.delete(key);
      else byKey.set(key, value);
    }
    return { prefix, items: [...byKey.values()].toSorted((a, b) => (a.key < b.key ? -1 : 1)) };
  }

  /**
   * The last revision up to `upTo` that changed the prefix, or else `since`. A quiet prefix's mirror
   * would learn that by itself, but only with its next bookmark, up to a second later.
   */
  async #lastChange(prefix: string, since: number, upTo: number): Promise<number | undefined> {
    const pages = this.#session.pages((client, call) =>
      client.kv.changes({ prefix }, { since, ...call }),
    );
    for await (const { items, oldestRevision, revision } of pages) {
      if (oldestRevision > since || revision < upTo) return undefined;
      const last = items.find((one) => one.revision <= upTo);
      if (last !== undefined) return last.revision;
    }
    return since;
  }
}
