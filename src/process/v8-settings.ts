/** Settings of V8 that make a write cheaper and a replica smaller. */
import { executionAsyncResource } from 'node:async_hooks';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { onLongWork } from '../config/long-work.ts';

/** A higher limit makes puts of 4 KiB a few percent cheaper, but every replica uses more memory. */
const GROWTH_BYTES = 64 * 1024 * 1024;
/** V8 chooses well for a heap that is larger than this. */
const MAX_HEAP_BYTES = GROWTH_BYTES;
const ADJUST_MS = 10_000;
/** Copying so many young objects takes about as long as a step of long work. */
const YOUNG_BYTES = 2 * 1024 * 1024;

export function tuneV8(): void {
  leaveWebAssemblyUnoptimized();
  collectYoungObjectsAlone();
  onLongWork(collectYoungObjectsEarly);
  keepRequestsYoung();
  keepBytecode();
  keepShapeOfTicks();
  allowHeapGrowth();
  setInterval(allowHeapGrowth, ADJUST_MS).unref();
}

/** V8 would discard the code of an election between two of them, and compile it while writes wait. */
function keepBytecode(): void {
  setFlagsFromString('--no-flush-bytecode');
}

const kept: object[] = [];

/**
 * Node's HTTP server calls `process.nextTick` several times for each request, and each call makes an
 * object. If none is alive at a full collection, V8 forgets their hidden class, and makes all later
 * ones on a path that is six times as slow. So one of them stays alive.
 */
function keepShapeOfTicks(): void {
  process.nextTick(() => kept.push(executionAsyncResource()));
}

/**
 * undici's HTTP parser is WebAssembly, and it has little to do. Optimizing it would take 0.15 s of
 * processor time and 25 MiB at each start. Set this before the first connection. The only other
 * WebAssembly, storage/xxh64.ts, has itself optimized when it is loaded.
 */
function leaveWebAssemblyUnoptimized(): void {
  setFlagsFromString('--no-wasm-tier-up');
  setFlagsFromString('--no-wasm-dynamic-tiering');
}

/**
 * Few young objects survive, so collecting them is too little work to share with other threads. The
 * main thread would wait for helpers that have no free core, or that spin while they wait for work.
 * Buffers are still freed by another thread: after a large range, that takes longer than a turn may.
 */
function collectYoungObjectsAlone(): void {
  setFlagsFromString('--no-parallel-scavenge');
}

let collect: NodeJS.GCFunction | undefined;

/**
 * V8 lets young objects grow to 16 MiB, or 64 MiB on Node 24. Those of a large request all survive,
 * and copying so many takes longer than a turn may. A smaller space for them would prevent that too,
 * but it makes small requests about 5 % slower.
 */
function collectYoungObjectsEarly(): void {
  const young = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space');
  const bytes = young?.space_used_size ?? 0;
  if (bytes < YOUNG_BYTES) return;
  collect ??= garbageCollector();
  collect?.({ type: 'minor' });
}

/** Only a context that is made while the flag is set has the function. */
function garbageCollector(): NodeJS.GCFunction | undefined {
  setFlagsFromString('--expose-gc');
  const exposed: NodeJS.GCFunction | undefined = runInNewContext('globalThis.gc');
  return exposed;
}

/**
 * Where many objects have survived a collection, V8 makes further ones in the old generation. A
 * request that is made there keeps everything it points to alive until the next full collection.
 * That makes collecting young objects four times as slow.
 */
function keepRequestsYoung(): void {
  setFlagsFromString('--no-allocation-site-pretenuring');
}

/**
 * By default, V8 collects garbage each time the process has allocated another 16 MiB, including
 * buffers outside of its heap. A few requests with large values do that, and each collection goes
 * through the whole heap. With values of 4 KiB, that would be a quarter of the processor time of a
 * write. So the process may allocate more in between.
 *
 * The flag is relative to the size of the heap after the last collection. 0 turns it off.
 */
function allowHeapGrowth(): void {
  const { used_heap_size: usedBytes } = getHeapStatistics();
  const percent = usedBytes > MAX_HEAP_BYTES ? 0 : Math.ceil((100 * GROWTH_BYTES) / usedBytes);
  setFlagsFromString(`--heap-growing-percent=${percent}`);
}
