/** A connection of the server without a socket or an event loop: its user decides what happens when. */
import assert from 'node:assert/strict';
import { Connection } from '../../../src/etcd/http2/connection.ts';
import type { Headers } from '../../../src/etcd/http2/fields.ts';
import type { Link } from '../../../src/etcd/http2/frame-writer.ts';
import { encodeHeaders } from '../../../src/etcd/http2/hpack.ts';
import type { Stream } from '../../../src/etcd/http2/stream.ts';
import { type Frame, framesIn, type Pair } from './client-frames.ts';

export const LIMITS = { headerBytes: 16_384, headersMs: 10_000, sendMs: 60_000 } as const;
export const OK = encodeHeaders({ ':status': 200 });

export class Rig implements Link {
  readonly connection: Connection;
  /** What the client has sent, and the server has not read. */
  readonly inbox: Buffer[] = [];
  /** What the server has written, and the client has not read. */
  readonly writes: { readonly bytes: Uint8Array; readonly done: () => void }[] = [];
  writableLength = 0;
  isPaused = false;
  isEnded = false;
  isDestroyed = false;
  /** Whether the turn of the event loop has time for another frame. */
  hasTime = (): boolean => true;
  /** Whether a busy connection must wait for its turn. */
  holds = (): boolean => false;
  deliveredChunks = 0;
  #steps: (() => void)[] = [];

  /** In the next turn, unless a test holds it back. */
  soon = (step: () => void): void => void this.#steps.push(step);

  constructor(onStream: (stream: Stream) => void) {
    const later = (step: () => void): void => void this.#steps.push(step);
    const hasTime = (): boolean => this.hasTime();
    this.connection = new Connection(this, {
      limits: LIMITS,
      intake: {
        get hasTime() {
          return hasTime();
        },
        run: (_, step) => (hasTime() ? step() : later(step)),
      },
      later,
      soon: (step) => this.soon(step),
      onStream,
      holds: () => this.holds(),
      explain: ({ why }) => encodeHeaders({ ':status': 400, why }),
    });
  }

  get isBusy(): boolean {
    return this.#steps.length > 0 || (this.inbox.length > 0 && !this.isPaused);
  }

  /** Gives the server one chunk, unless it has paused the socket. */
  deliver(): void {
    const chunk = this.isPaused ? undefined : this.inbox.shift();
    if (chunk === undefined) return;
    this.deliveredChunks += 1;
    this.connection.receive(chunk);
  }

  endTurn(): void {
    for (const step of this.#steps.splice(0)) step();
  }

  /** Sends these bytes, and lets the server do all that it can while the client reads nothing. */
  send(...chunks: readonly Buffer[]): void {
    this.inbox.push(...chunks);
    while (this.isBusy) {
      this.deliver();
      this.endTurn();
    }
  }

  /** The client reads the oldest write. */
  readOne(): Frame[] {
    const { bytes, done } = this.writes.shift() ?? { bytes: Buffer.of() };
    this.writableLength -= bytes.length;
    const { frames, rest } = framesIn(Buffer.from(bytes));
    assert.equal(rest.length, 0, 'a write has whole frames');
    done?.();
    return frames;
  }

  /** Sends these bytes, and reads until nothing more comes. */
  ask(...chunks: readonly Buffer[]): Frame[] {
    const frames: Frame[][] = [];
    for (this.send(...chunks); this.writes.length > 0; this.send()) frames.push(this.readOne());
    return frames.flat();
  }

  write(bytes: Uint8Array, done: () => void): void {
    assert(!this.isEnded, 'nothing is written after the end');
    this.writableLength += bytes.length;
    this.writes.push({ bytes, done });
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
  }

  end(): void {
    this.isEnded = true;
  }

  destroy(): void {
    this.isDestroyed = true;
  }
}

/** Answers a complete request with its headers and its body. */
export function echo(stream: Stream): void {
  const chunks = [shownHeaders(stream.headers)];
  stream.read({
    onData(chunk, isLast) {
      chunks.push(chunk);
      if (!isLast) return;
      stream.respond(OK);
      stream.write(Buffer.concat(chunks));
      stream.end();
    },
  });
}

export function shownHeaders(headers: Headers): Buffer {
  const lines = Object.entries(headers).map(([name, value]) => `${name}=${value}\n`);
  return Buffer.from(lines.toSorted().join(''), 'latin1');
}

/** What `shownHeaders` must give for a request with these fields. */
export function shownPairs(pairs: readonly Pair[]): Buffer {
  const valuesOf = (name: string): string[] =>
    pairs.flatMap(([one, value]) => (one === name ? [value] : []));
  return shownHeaders(Object.fromEntries(pairs.map(([name]) => [name, valuesOf(name).join(', ')])));
}
