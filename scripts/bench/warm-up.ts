/**
 * Makes a new cluster run like one that has served for a while: until V8 has optimized its code, a
 * put costs Synod up to three times as much. It counts operations, so a slower system gets no fewer.
 */
import { connectToAll } from './daily/client.ts';
import { drawValue } from './requests.ts';
import type { System } from './system.ts';
import { many } from './turns/site.ts';

/** Few, so that most writes have a slot of their own, and the code for slots gets warm too. */
const CLIENTS = 6;
const KEYS = 100;
const VALUE_BYTES = 256;
const COMPARE_MOD_REVISION = 2;

/**
 * Sends writes to all replicas, each followed by a get, while a watcher at each replica follows
 * them. Every second write is a guarded transaction. The others go through `put`, if it is given.
 */
export async function warmUp(
  system: System,
  writes: number,
  put?: (n: number, key: string, value: Buffer) => Promise<unknown>,
): Promise<void> {
  const startedMs = performance.now();
  const { all, nth } = await connectToAll(system);
  await Promise.all(all.map((client) => client.watch(() => undefined)));
  await many(writes, CLIENTS, async (n) => {
    const name = `warm/${n % KEYS}`;
    const [client, key, value] = [nth(n), Buffer.from(name), drawValue(VALUE_BYTES)];
    if (n % 2 === 0) await (put?.(n / 2, name, value) ?? client.ask('Put', { key, value }));
    else {
      const compare = [{ key, target: COMPARE_MOD_REVISION, mod_revision: 0 }];
      const write = [{ request_put: { key, value } }];
      await client.ask('Txn', { compare, success: write, failure: write });
    }
    await client.ask('Range', { key });
  });
  for (const client of all) client.close();
  const seconds = (performance.now() - startedMs) / 1_000;
  console.log(`${system.name}: warmed up by ${writes} writes in ${seconds.toFixed(1)} s`);
}
