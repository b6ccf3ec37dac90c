/**
 * Reads many small ranges on a worker thread. Dispatching a read to libuv's pool costs ten times as
 * much as reading from the page cache, and the next read waits for an event loop turn. So all
 * pending ranges are batched into one message.
 */
import { Worker } from 'node:worker_threads';
import { z } from 'zod';
import { missing } from '../../runtime/assert.ts';

/** Worker source. Receives (descriptor, position, length) triples; returns bytes and lengths. */
const PROGRAM = `
const { readSync } = require('node:fs');
const { parentPort } = require('node:worker_threads');
parentPort.on('message', ({ ranges, total }) => {
  const bytes = Buffer.allocUnsafeSlow(total);
  const lengths = new Float64Array(ranges.length / 3);
  for (let number = 0, at = 0; number < lengths.length; number += 1) {
    const [descriptor, position, length] = ranges.subarray(3 * number, 3 * number + 3);
    let filled = 0;
    try {
      for (let more = 1; more > 0 && filled < length; filled += more) {
        more = readSync(descriptor, bytes, at + filled, length - filled, position + filled);
      }
    } catch {
      filled = -1;
    }
    lengths[number] = filled;
    at += length;
  }
  parentPort.postMessage({ bytes: bytes.buffer, lengths }, [bytes.buffer]);
});`;

const resultSchema = z.object({
  bytes: z.instanceof(ArrayBuffer),
  lengths: z.instanceof(Float64Array),
});

/** A batch for the read thread accepts no more reads once it totals this many bytes. */
const MESSAGE_BYTES = 1024 * 1024;
/** Idle timeout of the worker thread, which holds several megabytes of memory. */
const IDLE_MS = 10_000;

interface Read {
  readonly descriptor: number;
  readonly position: number;
  readonly length: number;
  readonly done: (bytes: Buffer | undefined) => void;
}

export class ReadThread {
  #worker: Worker | undefined;
  readonly #waiting: Read[] = [];
  #sent: readonly Read[] = [];
  #isBusy = false;
  #idleTimer: NodeJS.Timeout | undefined;

  get isBusy(): boolean {
    return this.#isBusy;
  }

  /**
   * Reads a range, or less at the end of the file. Resolves with `undefined` if the read or the
   * thread fails; the caller then retries directly and gets the real system error.
   */
  read(descriptor: number, position: number, length: number): Promise<Buffer | undefined> {
    if (!this.#isBusy) setImmediate(() => this.#send());
    this.#isBusy = true;
    return new Promise((done) => void this.#waiting.push({ descriptor, position, length, done }));
  }

  /** Terminates the worker thread. No read may be in progress. */
  close(): void {
    clearTimeout(this.#idleTimer);
    void this.#worker?.terminate();
    this.#worker = undefined;
  }

  #send(): void {
    clearTimeout(this.#idleTimer);
    if (this.#waiting.length === 0) {
      this.#isBusy = false;
      this.#worker?.unref();
      this.#idleTimer = setTimeout(() => this.close(), IDLE_MS).unref();
      return;
    }
    let total = 0;
    const last = this.#waiting.findIndex(({ length }) => (total += length) >= MESSAGE_BYTES);
    this.#sent = this.#waiting.splice(0, last < 0 ? this.#waiting.length : last + 1);
    const ranges = new Float64Array(3 * this.#sent.length);
    for (const [at, read] of this.#sent.entries()) {
      ranges.set([read.descriptor, read.position, read.length], 3 * at);
    }
    this.#worker ??= this.#start();
    this.#worker.ref();
    this.#worker.postMessage({ ranges, total }, []);
  }

  #start(): Worker {
    const worker = new Worker(PROGRAM, { eval: true, execArgv: [], env: {} });
    worker.on('message', (message) => {
      const { bytes, lengths } = resultSchema.parse(message);
      let at = 0;
      for (const [number, { done, length }] of this.#sent.entries()) {
        const filled = lengths[number] ?? missing('the result of a read');
        done(filled < 0 ? undefined : Buffer.from(bytes, at, filled));
        at += length;
      }
      this.#next();
    });
    worker.on('error', () => {
      this.#worker = undefined;
      for (const { done } of this.#sent) done(undefined);
      this.#next();
    });
    return worker;
  }

  #next(): void {
    this.#sent = [];
    this.#send();
  }
}
