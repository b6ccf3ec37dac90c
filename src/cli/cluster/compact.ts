/** `synod compact`. */
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';

export async function compact({ args, session }: Call<object>): Promise<void> {
  const revision = parseWhole('REVISION', args[0] ?? '', 1);
  const startMs = performance.now();
  const result = await session.write({ undone: 'not compacted' }, ({ kv }, call) =>
    kv.compact(revision, call),
  );
  if (session.isJson) return session.out.json(result);
  session.out.done(result.revision, startMs, `history begins at ${revision}`);
}
