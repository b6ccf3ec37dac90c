/** The links between the replicas of a cluster: a proxy with one port in front of each replica. */
import { Buffer } from 'node:buffer';
import { Link, type LinkMessage, Tally } from './link.ts';
import { LinkPort } from './link-port.ts';
import type { LinkRules } from './fault-table.ts';
import type { LinkTarget } from './relay.ts';

export interface LinksOptions {
  /** The address on which the link proxies listen. */
  readonly host: string;
  readonly targets: readonly LinkTarget[];
  /** The random source for probabilistic rules. Defaults to `Math.random`. */
  readonly random?: () => number;
}

type Watcher = (message: LinkMessage) => 'pass' | 'lose';

const NEWLINE = Buffer.from('\n');

export class Links {
  /** The one-way delay of a healthy link. Fault rules add to it, and `heal` leaves it. */
  latencyMs = 0;
  readonly #options: LinksOptions;
  readonly #ports: ReadonlyMap<number, LinkPort>;
  /** The directed links, keyed by `from>to` and created lazily. */
  readonly #links = new Map<string, Link>();
  readonly #watchers = new Set<Watcher>();
  readonly #tally = new Tally();

  private constructor(options: LinksOptions) {
    this.#options = options;
    const linkOf = (from: number, to: number): Link => this.#link(from, to);
    this.#ports = new Map(
      options.targets.map((target) => [target.id, new LinkPort(target, linkOf)] as const),
    );
  }

  static async open(options: LinksOptions): Promise<Links> {
    const links = new Links(options);
    const ports = [...links.#ports.values()];
    try {
      await Promise.all(ports.map((port) => port.listen(options.host)));
    } catch (error) {
      await links.close();
      throw error;
    }
    return links;
  }

  /** The port at which peers reach this replica. */
  portTo(id: number): number {
    const port = this.#ports.get(id);
    if (port === undefined) throw new Error(`there is no link to replica ${id}`);
    return port.number;
  }

  /**
   * Replaces a link's rules. Messages that are already delayed keep their due time, but are dropped
   * if the link is cut by then.
   */
  setRules(from: number, to: number, rules: LinkRules): void {
    this.#link(from, to).setRules(rules);
    this.#rulesChanged(false);
  }

  /** Cuts the links between this replica and all others, in both directions. */
  isolate(id: number): void {
    for (const { id: other } of this.#options.targets) {
      if (other === id) continue;
      this.setRules(id, other, { cut: true });
      this.setRules(other, id, { cut: true });
    }
  }

  rulesOf(from: number, to: number): LinkRules {
    return this.#link(from, to).rules;
  }

  /**
   * Clears all fault rules and sends delayed messages now, except for queued duplicates. Closes
   * connections on which data was silently dropped.
   */
  heal(): void {
    for (const link of this.#links.values()) link.heal();
    this.#rulesChanged(true);
  }

  /**
   * Calls `onMessage` for each message that arrives at a link, before the rules apply. The callback
   * may drop the message. Returns an unsubscribe function.
   */
  watch(onMessage: Watcher): () => void {
    const watcher: Watcher = (message) => onMessage(message);
    this.#watchers.add(watcher);
    return () => void this.#watchers.delete(watcher);
  }

  /**
   * Injects a frame (without its newline) as if replica `from` had sent it. Fault rules apply, but
   * `Watcher` callbacks are skipped. Returns false if no stream is open.
   */
  inject(from: number, to: number, line: Buffer): boolean {
    if (line.includes(NEWLINE)) throw new Error('more than one line');
    return this.#link(from, to).inject(Buffer.concat([line, NEWLINE]));
  }

  /** How many messages passed, were lost, delayed, repeated or damaged, on all links together. */
  counts(): Readonly<Record<string, number>> {
    return this.#tally.read();
  }

  async close(): Promise<void> {
    await Promise.all([...this.#ports.values()].map((port) => port.close()));
    for (const link of this.#links.values()) link.close();
  }

  #link(from: number, to: number): Link {
    const name = `${from}>${to}`;
    const known = this.#links.get(name);
    if (known !== undefined) return known;
    const { random = Math.random } = this.#options;
    const watcher = () => (this.#watchers.size === 0 ? undefined : this.#callWatchers);
    const latencyMs = (): number => this.latencyMs;
    const link = new Link({ from, to, tally: this.#tally, random, latencyMs, watcher });
    this.#links.set(name, link);
    return link;
  }

  /** Passes a message to every `Watcher` callback, even if an earlier one dropped it. */
  readonly #callWatchers: Watcher = (message) => {
    const decisions = [...this.#watchers].map((watcher) => watcher(message));
    return decisions.includes('lose') ? 'lose' : 'pass';
  };

  #rulesChanged(healed: boolean): void {
    for (const port of this.#ports.values()) port.rulesChanged(healed);
  }
}
