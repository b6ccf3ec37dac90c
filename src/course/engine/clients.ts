/**
 * The clients of a run, and the part of a server that responds to them. The core decides when a
 * slot is chosen and which slot a read waits for. Each read is checked against earlier responses.
 */
import type { Slot } from '../../paxos/command.ts';
import type { Effect } from '../../paxos/effects.ts';
import { showCommand } from './log-messages.ts';
import type { ClientResponse } from './run.ts';
import type { Reason } from './why.ts';
import type { Words } from './words.ts';

interface Read {
  readonly at: string;
  /** The list that clients could rely on when the read began. */
  readonly expected: readonly string[];
  readIndex?: Slot;
}

/** What a step of a replica means for one request. */
export interface Progress extends ClientResponse {
  readonly isResponse: boolean;
  readonly why?: Reason;
}

export class Clients {
  readonly #words: Words;
  /** The replica of each open write. Two writes of one word have different byte arrays. */
  readonly #writes = new Map<Uint8Array, string>();
  readonly #reads = new Map<number, Read>();
  #nonce = 0;
  /** The longest list that a response has vouched for. */
  #known: readonly string[] = [];

  constructor(words: Words) {
    this.#words = words;
  }

  write(at: string, bytes: Uint8Array): void {
    this.#writes.set(bytes, at);
  }

  /** Opens a read, and returns its nonce. */
  read(at: string): number {
    this.#nonce += 1;
    this.#reads.set(this.#nonce, { at, expected: this.#known });
    return this.#nonce;
  }

  /** Ends the requests at a replica that has stopped. */
  disconnect(name: string): void {
    for (const [bytes, at] of this.#writes) if (at === name) this.#writes.delete(bytes);
    for (const [nonce, { at }] of this.#reads) if (at === name) this.#reads.delete(nonce);
  }

  /** Advances the requests at a replica after a step. `executed` has a command for each slot. */
  advance(who: string, effects: readonly Effect[], executed: readonly string[]): Progress[] {
    const progress = effects.flatMap((effect) => this.#handle(who, effect, executed) ?? []);
    for (const [nonce, read] of this.#reads) {
      if (read.at !== who || (read.readIndex ?? Infinity) > executed.length) continue;
      this.#reads.delete(nonce);
      progress.push(this.#serve(read, this.#vouchFor(executed)));
    }
    return progress;
  }

  #handle(who: string, effect: Effect, executed: readonly string[]): Progress | undefined {
    const { readFails, readWaits, written } = this.#words;
    if (effect.type === 'chosen') {
      const { command, slot } = effect;
      if (command.type !== 'batch' || this.#writes.get(command.bytes) !== who) return undefined;
      this.#writes.delete(command.bytes);
      this.#vouchFor(executed.slice(0, slot));
      return { text: written(who, showCommand(command)), isResponse: true, isStale: false };
    }
    if (effect.type !== 'readIndexed' && effect.type !== 'readRefused') return undefined;
    const read = this.#reads.get(effect.nonce);
    if (read === undefined || read.readIndex !== undefined) return undefined;
    if (effect.type === 'readRefused') {
      this.#reads.delete(effect.nonce);
      const why = { name: 'readFails', who } as const;
      return { text: readFails(who), isResponse: true, isStale: false, why };
    }
    read.readIndex = effect.readIndex;
    if (read.readIndex <= executed.length) return undefined;
    const why = { name: 'readWaits', who, need: read.readIndex } as const;
    return { text: readWaits(who, read.readIndex), isResponse: false, isStale: false, why };
  }

  #serve({ at: who, expected }: Read, list: readonly string[]): Progress {
    const { read, staleRead } = this.#words;
    const shown = `[${list.join(', ')}]`;
    const missing = expected.find((word, index) => list[index] !== word);
    if (missing === undefined) {
      const why = { name: 'readIsServed', who } as const;
      return { text: read(who, shown), isResponse: true, isStale: false, why };
    }
    const why = { name: 'readIsStale', who, value: missing } as const;
    return { text: staleRead(who, shown, missing), isResponse: true, isStale: true, why };
  }

  /** Returns the list that these commands build, which every later read must contain. */
  #vouchFor(commands: readonly string[]): readonly string[] {
    const list = commands.filter((command) => command !== 'NOOP');
    if (list.length > this.#known.length) this.#known = list;
    return list;
  }
}
