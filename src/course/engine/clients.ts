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

interface Request {
  readonly at: string;
  /** The message delays that had passed when the request began. */
  readonly since: number;
}

interface Read extends Request {
  /** The list that clients could rely on when the read began. */
  readonly expected: readonly string[];
  readIndex?: Slot;
}

/** A response as the replica gives it. The network counts its delays. */
export interface Answer extends Omit<ClientResponse, 'delays'> {
  /** The label of its arrow. */
  readonly label: string;
  readonly since: number;
}

/** What a step of a replica means for one request: an answer, or a fact about its wait. */
export interface Progress {
  readonly answer?: Answer;
  readonly fact?: string;
  readonly why?: Reason;
}

export class Clients {
  readonly #words: Words;
  /** The open writes. Two writes of one word have different byte arrays. */
  readonly #writes = new Map<Uint8Array, Request>();
  readonly #reads = new Map<number, Read>();
  #nonce = 0;
  /** The longest list that a response has vouched for. */
  #known: readonly string[] = [];

  constructor(words: Words) {
    this.#words = words;
  }

  write(request: Request, bytes: Uint8Array): void {
    this.#writes.set(bytes, request);
  }

  /** Opens a read, and returns its nonce. */
  read(request: Request): number {
    this.#nonce += 1;
    this.#reads.set(this.#nonce, { expected: this.#known, ...request });
    return this.#nonce;
  }

  /** Ends the requests at a replica that has stopped. */
  disconnect(name: string): void {
    for (const [bytes, { at }] of this.#writes) if (at === name) this.#writes.delete(bytes);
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
      if (command.type !== 'batch') return undefined;
      const { at, since = 0 } = this.#writes.get(command.bytes) ?? {};
      if (at !== who) return undefined;
      this.#writes.delete(command.bytes);
      this.#vouchFor(executed.slice(0, slot));
      const text = written(who, showCommand(command));
      return { answer: { request: 'write', label: 'ok', text, isStale: false, since } };
    }
    if (effect.type !== 'readIndexed' && effect.type !== 'readRefused') return undefined;
    const read = this.#reads.get(effect.nonce);
    if (read === undefined || read.readIndex !== undefined) return undefined;
    if (effect.type === 'readRefused') {
      this.#reads.delete(effect.nonce);
      const why = { name: 'readFails', who } as const;
      return { answer: answerTo(read, 'error', readFails(who)), why };
    }
    read.readIndex = effect.readIndex;
    if (read.readIndex <= executed.length) return undefined;
    const why = { name: 'readWaits', who, need: read.readIndex } as const;
    return { fact: readWaits(who, read.readIndex), why };
  }

  #serve(request: Read, list: readonly string[]): Progress {
    const { at: who, expected } = request;
    const { read, staleRead } = this.#words;
    const shown = `[${list.join(', ')}]`;
    const missing = expected.find((word, index) => list[index] !== word);
    if (missing === undefined) {
      const why = { name: 'readIsServed', who } as const;
      return { answer: answerTo(request, shown, read(who, shown)), why };
    }
    const why = { name: 'readIsStale', who, value: missing } as const;
    const answer = answerTo(request, shown, staleRead(who, shown, missing));
    return { answer: { ...answer, isStale: true }, why };
  }

  /** Returns the list that these commands build, which every later read must contain. */
  #vouchFor(commands: readonly string[]): readonly string[] {
    const list = commands.filter((command) => command !== 'NOOP');
    if (list.length > this.#known.length) this.#known = list;
    return list;
  }
}

function answerTo({ since }: Read, label: string, text: string): Answer {
  return { request: 'read', label, text, isStale: false, since };
}
