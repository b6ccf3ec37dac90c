/**
 * Runs a cluster's link proxies in a child process of the launcher, so that a proxy crash affects
 * neither the launcher nor the replicas. After a crash, the proxies restart with the same ports and
 * fault rules.
 */
import { fileURLToPath } from 'node:url';
import {
  linksResponseSchema,
  type LinksResponse,
  type LinksRequest,
  type LinkTable,
} from '../links/fault-table.ts';
import { type Child, type ExitStatus, startChild } from '../processes/child.ts';
import { poll } from '../processes/wait.ts';
import type { ReplicaAddress } from './data-folder.ts';
import { linkPortsInUse } from './ports-in-use.ts';
import { askAt } from './unix-socket.ts';

const MAIN = fileURLToPath(new URL('../../../scripts/links.js', import.meta.url));
const OPEN_MS = 10_000;
const BACK_OFF_MS = 500;

export interface LinksProcessOptions {
  readonly folder: string;
  readonly addresses: readonly ReplicaAddress[];
  /** Called with each output line of the process, and when it exits unexpectedly. */
  readonly onEvent: (text: string) => void;
}

export class LinksProcess {
  readonly #options: LinksProcessOptions;
  #child: Child | undefined;
  #ended: Promise<void> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;
  #table: LinkTable = [];
  #isOpen = false;
  #lastLine = 'no response';

  constructor(options: LinksProcessOptions) {
    this.#options = options;
  }

  /** Whether the link proxies are running, or are being restarted after a crash. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Starts the link proxies unless they are running. Throws if they cannot be started. */
  async open(): Promise<void> {
    if (this.#isOpen) return;
    const taken = await linkPortsInUse(this.#options.addresses);
    if (taken.length > 0) throw new Error(`in use: port ${taken.join(', port ')}`);
    this.#table = [];
    this.#start();
    // Wait until the proxy process responds or exits. If it exits, its last output line says why.
    await Promise.race([poll(OPEN_MS, () => this.#ask({ do: 'show' })), this.#ended]);
    this.#isOpen = this.#child !== undefined;
    if ((await this.show()) !== undefined) return;
    await this.close();
    throw new Error(`the links cannot be opened: ${this.#lastLine}`);
  }

  /** Replaces all link rules. If `before` is given, it must match the current rules. */
  async set(table: LinkTable, before?: LinkTable): Promise<LinksResponse> {
    const expected = before === undefined ? {} : { before };
    const response = await this.#ask({ do: 'set', links: table, ...expected });
    if (response?.ok === true) this.#table = table;
    return response ?? { ok: false, message: 'the links are being reopened: try again' };
  }

  /** Fetches the state of the link proxies; `undefined` if they are stopped or unresponsive. */
  show(): Promise<LinksResponse | undefined> {
    return this.#isOpen ? this.#ask({ do: 'show' }) : Promise.resolve(undefined);
  }

  async close(): Promise<void> {
    this.#isOpen = false;
    clearTimeout(this.#timer);
    this.#child?.signal('SIGTERM');
    await this.#ended;
  }

  /** Kills the proxy process without waiting for it to exit. */
  killNow(): void {
    this.#isOpen = false;
    this.#child?.signal('SIGKILL');
  }

  #start(): void {
    const { folder, addresses, onEvent } = this.#options;
    const links = addresses.flatMap(({ id, linkPort, peerPort }) => [
      '--link',
      `${id}=${linkPort}:127.0.0.1:${peerPort}`,
    ]);
    const rules = ['--rules', JSON.stringify(this.#table)];
    this.#child = startChild(process.execPath, [MAIN, '--door', folder, ...links, ...rules], {
      detached: true,
      output: (line) => {
        this.#lastLine = line;
        onEvent(line);
      },
    });
    this.#ended = this.#child.ended.then((status) => this.#onEnd(status));
  }

  #onEnd(status: ExitStatus): void {
    this.#child = undefined;
    if (!this.#isOpen) return;
    this.#options.onEvent(`the links ended unexpectedly (${status}); reopening them`);
    this.#timer = setTimeout(() => this.#start(), BACK_OFF_MS);
  }

  async #ask(request: LinksRequest): Promise<LinksResponse | undefined> {
    const place = { folder: this.#options.folder, socket: 'links.sock' };
    try {
      const response = await askAt(place, request);
      return response === undefined ? undefined : linksResponseSchema.parse(response);
    } catch {
      // The proxy process has already exited.
      return undefined;
    }
  }
}
