/** Applies fault rules to the links between replicas, and toggles flapping links. */
import {
  type LinkRules,
  type LinksResponse,
  type LinksRequest,
  type LinkTable,
  NO_RULES,
} from './fault-table.ts';
import type { Links } from './links.ts';

/** The part of `Links` that the service uses. */
export type RuledLinks = Pick<Links, 'setRules' | 'rulesOf' | 'heal' | 'counts'>;

export class LinkService {
  readonly #links: RuledLinks;
  readonly #ids: readonly number[];
  #table: LinkTable = [];
  #timers: NodeJS.Timeout[] = [];

  constructor(links: RuledLinks, ids: readonly number[]) {
    this.#links = links;
    this.#ids = ids;
  }

  answer(request: LinksRequest): LinksResponse {
    if (request.do === 'set') {
      const unknown = request.links
        .flatMap(({ from, to }) => [from, to])
        .find((id) => !this.#ids.includes(id));
      if (unknown !== undefined) {
        return { ok: false, message: `there is no link to replica ${unknown}` };
      }
      const { before } = request;
      if (before !== undefined && JSON.stringify(before) !== JSON.stringify(this.#table)) {
        const message = 'the rules of the links have changed in the meantime';
        return { ok: false, message, isOvertaken: true };
      }
      this.#set(request.links);
    }
    const message = `${this.#table.length} links have rules`;
    const { pid } = process;
    return { ok: true, message, pid, links: this.#table, counts: this.#links.counts() };
  }

  /** Stops the flapping of links. */
  close(): void {
    for (const timer of this.#timers) clearInterval(timer);
    this.#timers = [];
  }

  #set(table: LinkTable): void {
    this.close();
    this.#table = table;
    if (table.length === 0) this.#links.heal();
    for (const from of this.#ids) {
      for (const to of this.#ids) {
        if (from !== to) this.#apply(from, to);
      }
    }
  }

  #apply(from: number, to: number): void {
    const ruled = this.#table.find((link) => link.from === from && link.to === to);
    const rules = ruled?.rules ?? NO_RULES;
    const flapMs = ruled?.flapMs;
    this.#change(from, to, flapMs === undefined ? rules : { ...rules, cut: true });
    if (flapMs === undefined) return;
    const toggle = () => {
      const isCut = this.#links.rulesOf(from, to).cut === true;
      this.#change(from, to, { ...rules, cut: !isCut });
    };
    this.#timers.push(setInterval(toggle, flapMs));
  }

  /** Sets a link's fault rules, unless they are unchanged. */
  #change(from: number, to: number, rules: LinkRules): void {
    const before = JSON.stringify(this.#links.rulesOf(from, to));
    if (before !== JSON.stringify(rules)) this.#links.setRules(from, to, rules);
  }
}
