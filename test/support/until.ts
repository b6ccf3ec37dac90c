/** How tests wait for a state. */
import { poll, waitFor } from '../../src/dev/processes/wait.ts';

type Condition = () => boolean | Promise<boolean>;

/** For what happens within this process. If the condition throws, the test fails. */
export async function until(isSo: Condition, limitMs = 5_000): Promise<void> {
  const isReached = await poll(limitMs, async () => isSo(), 2);
  if (isReached === undefined) throw new Error(`not within ${limitMs} ms: ${String(isSo)}`);
}

/** For other processes and slow links. If the condition throws, it is asked again. */
export async function eventually(
  isSo: Condition,
  what = String(isSo),
  limitMs = 30_000,
): Promise<void> {
  await waitFor(async () => (await isSo()) || undefined, { what, limitMs });
}
