/**
 * XXH64 with the seed 0: a checksum that is ten to twenty times as fast as SHA-256. It finds damage,
 * but not forgery.
 *
 * WebAssembly sees only its own memory, so the input is copied there, a window at a time.
 */
import { assert } from '../runtime/assert.ts';
import { xxh64Code } from './xxh64-code.ts';

/** Exports of the WebAssembly module. Buffers are passed as offsets into its memory. */
interface Exports {
  readonly mem: { readonly buffer: ArrayBuffer; grow(pages: number): number };
  readonly xxh64: (at: number, length: number, seed: bigint) => bigint;
  readonly init64: (state: number, seed: bigint) => void;
  readonly update64: (state: number, at: number, length: number) => void;
  readonly digest64: (state: number) => bigint;
}

/** Declared here because TypeScript ships the WebAssembly types only with the browser's. */
declare const WebAssembly: {
  readonly Module: new (code: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: Exports };
};

interface Hasher extends Exports {
  readonly memory: Uint8Array;
}

/** WebAssembly memory layout: the streaming hash state, then the input window. */
const STATE_AT = 0;
const STATE_BYTES = 88;
const WINDOW_AT = 128;
const MEMORY_BYTES = 128 * 1024;
const WINDOW_BYTES = MEMORY_BYTES - WINDOW_AT;
const PAGE_BYTES = 64 * 1024;

const RESULT = new BigInt64Array(1);
const RESULT_WORDS = new Int32Array(RESULT.buffer);

/** This thread's hasher, loaded lazily because most CLI commands need none. */
let loaded: Hasher | undefined;

/**
 * Hashes the bytes from `start` up to, not including, `end`. `out[0]` gets the low 32 bits, and
 * `out[1]` the high ones.
 */
export function xxh64(bytes: Uint8Array, start: number, end: number, out: Int32Array): void {
  assert(start >= 0 && start <= end && end <= bytes.length, 'the hashed range is within bounds');
  const hasher = (loaded ??= load());
  if (end - start <= WINDOW_BYTES) {
    hasher.memory.set(part(bytes, start, end), WINDOW_AT);
    RESULT[0] = hasher.xxh64(WINDOW_AT, end - start, 0n);
  } else {
    RESULT[0] = hashInSteps(hasher, part(bytes, start, end));
  }
  out[0] = RESULT_WORDS[0] ?? 0;
  out[1] = RESULT_WORDS[1] ?? 0;
}

/** Loads the hasher early, to fail fast with advice if this process cannot run WebAssembly. */
export function loadXxh64(): void {
  loaded ??= load();
}

function hashInSteps(hasher: Hasher, bytes: Uint8Array): bigint {
  // `init64` expects a zeroed hash state.
  hasher.memory.fill(0, STATE_AT, STATE_AT + STATE_BYTES);
  hasher.init64(STATE_AT, 0n);
  for (let at = 0; at < bytes.length; at += WINDOW_BYTES) {
    const end = Math.min(bytes.length, at + WINDOW_BYTES);
    hasher.memory.set(part(bytes, at, end), WINDOW_AT);
    hasher.update64(STATE_AT, WINDOW_AT, end - at);
  }
  return hasher.digest64(STATE_AT);
}

/** A view of a byte range. Faster than `subarray`, especially on a `Buffer`. */
function part(bytes: Uint8Array, start: number, end: number): Uint8Array {
  if (end - start === bytes.length) return bytes;
  return new Uint8Array(bytes.buffer, bytes.byteOffset + start, end - start);
}

function load(): Hasher {
  const exports = instantiate(xxh64Code());
  exports.mem.grow((MEMORY_BYTES - exports.mem.buffer.byteLength) / PAGE_BYTES);
  return { ...exports, memory: new Uint8Array(exports.mem.buffer) };
}

function instantiate(code: Uint8Array): Exports {
  try {
    return new WebAssembly.Instance(new WebAssembly.Module(code)).exports;
  } catch (cause) {
    throw new Error(
      `the checksums of the data need WebAssembly, which this process cannot run (${String(cause)}): start it without --jitless, and without a limit on virtual memory (ulimit -v, LimitAS=)`,
      { cause },
    );
  }
}
