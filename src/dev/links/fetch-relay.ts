/**
 * Proxies a catch-up stream (transport/fetch-stream.ts), applying each direction's fault rules. The
 * stream does not tolerate gaps, so dropping a frame closes the connection: immediately or, if the
 * link is cut, when the rules next change.
 */
import type { Buffer } from 'node:buffer';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { LineCutter, senderOf } from './frame-lines.ts';
import type { Link, Outlet } from './link.ts';
import type { LinkPair, Relay, RelayOptions } from './relay.ts';
import { openUpstream, passHead } from './upstream.ts';

/** Interval between the keep-alive lines sent while a bandwidth limit delays a frame. */
const TRICKLE_MS = 100;

export class FetchRelay implements Relay {
  readonly #options: RelayOptions;
  readonly #upstream: ClientRequest;
  readonly #onClose: (() => void)[] = [];
  #pair: LinkPair | undefined;
  #isBroken = false;

  constructor(options: RelayOptions) {
    this.#options = options;
    const { linkOf, request, response, target } = options;
    const upstream = openUpstream(target, request);
    this.#upstream = upstream;
    let outlet: Outlet | undefined;
    this.#readLines(request, (line) => {
      const from = this.#pair === undefined ? senderOf(line) : undefined;
      if (from !== undefined) {
        this.#pair = { out: linkOf(from, target.id), back: linkOf(target.id, from) };
        outlet = this.#outlet(this.#pair.out, (bytes) => upstream.write(bytes));
      }
      if (outlet === undefined) upstream.write(line);
      else this.#pair?.out.arrive(line, outlet);
    });
    upstream.on('response', (head) => this.#onResponse(head));
    upstream.on('error', () => this.#break());
    response.on('error', () => {});
    response.on('close', () => this.destroy());
  }

  rulesChanged(): void {
    if (this.#isBroken) this.#break();
  }

  destroy(): void {
    this.#isBroken = true;
    for (const close of this.#onClose.splice(0)) close();
    this.#upstream.destroy();
    this.#options.response.destroy();
    this.#options.onEnd(this);
  }

  #onResponse(head: IncomingMessage): void {
    const { response } = this.#options;
    const back = this.#pair?.back;
    head.on('error', () => this.#break());
    passHead(head, response);
    if (back === undefined || head.statusCode !== 200) return void head.pipe(response);
    const outlet = this.#outlet(back, (bytes) => response.write(bytes));
    this.#readLines(head, (line) => back.arrive(line, outlet));
    const timer = setInterval(() => {
      const isNarrow = back.rules.bytesPerSecond !== undefined && !back.isCut;
      if (isNarrow && outlet.queue.lastDueMs > performance.now()) response.write('\n');
    }, TRICKLE_MS);
    this.#onClose.push(() => clearInterval(timer));
  }

  #readLines(source: IncomingMessage, onLine: (line: Buffer) => void): void {
    const cutter = new LineCutter({
      onLine: (line) => this.#isBroken || onLine(line),
      onBytes: () => this.destroy(),
    });
    source.on('data', (chunk: Buffer) => cutter.push(chunk));
    source.on('error', () => {});
  }

  #outlet(link: Link, write: (line: Buffer) => void): Outlet {
    const queue = link.openQueue();
    this.#onClose.push(() => link.closeQueue(queue));
    const put = (line: Buffer): boolean => {
      if (!this.#isBroken) write(line);
      return !this.#isBroken;
    };
    return { queue, put, repeat: () => false, lost: () => this.#break() };
  }

  #break(): void {
    this.#isBroken = true;
    if (this.#pair?.out.isCut !== true && this.#pair?.back.isCut !== true) this.destroy();
  }
}
