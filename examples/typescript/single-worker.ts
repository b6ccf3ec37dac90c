// A job that only one worker does at a time. Run this three times, and end the one that works.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, LeaseLost, Unavailable, UnknownOutcome } from 'synod/client';

const name = process.argv[2] ?? `worker ${process.pid}`;
await using store = connect();

for (;;) {
  try {
    await using term = await store.elect('reporter', name, { ttlMs: 2_000 });
    while (!term.signal.aborted) {
      // With the fence, a worker that was paused and has lost its turn can write nothing.
      const number = await store.increment('reports', 1, { fence: term.fence });
      console.log(`${name} wrote report ${number}`);
      await sleep(200);
    }
  } catch (error) {
    const expected = [LeaseLost, Unavailable, UnknownOutcome];
    // If the work and the release both fail, `await using` wraps the first error.
    const cause = error instanceof Error && 'suppressed' in error ? error.suppressed : error;
    if (!expected.some((kind) => cause instanceof kind)) throw error;
    console.log(`${name} stands for election again`);
  }
}
