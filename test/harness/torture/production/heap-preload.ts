/**
 * Preloaded into a process, this writes the size of its heap to `HEAP_FILE` after each full garbage
 * collection. It forces none, which would hide memory that a real replica keeps.
 */
import { writeFileSync } from 'node:fs';
import { constants, PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import { isMainThread } from 'node:worker_threads';

const file = process.env['HEAP_FILE'];

if (isMainThread && file !== undefined) {
  new PerformanceObserver((list) => {
    const kinds = list.getEntries().map((entry): unknown => entry.toJSON().detail.kind);
    if (!kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) return;
    writeFileSync(file, String(getHeapStatistics().used_heap_size));
  }).observe({ type: 'gc' });
}
