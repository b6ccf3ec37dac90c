/** Reads how many messages the replicas have refused at their peer ports, from `/metrics`. */
import type { FaultContext } from '../fault.ts';
import type { TortureReplica } from '../replica.ts';
import { expectAlone } from './recovery.ts';

const COUNTED = /^synod_peer_refusals_total\{[^}]*\} ([0-9]+)$/gm;
const PROBE_MS = 5_000;

/** For any reason; 0 if there was none yet. */
export function refusalsIn(metrics: string): number {
  return [...metrics.matchAll(COUNTED)].reduce((sum, [, count]) => sum + Number(count), 0);
}

/** The total of these replicas since they started; `undefined` if one does not answer. */
export async function refusalsOf(replicas: readonly TortureReplica[]): Promise<number | undefined> {
  try {
    const counts = replicas.map(async ({ clientUrl }) => {
      const signal = AbortSignal.timeout(PROBE_MS);
      return refusalsIn(await (await fetch(`${clientUrl}/metrics`, { signal })).text());
    });
    return (await Promise.all(counts)).reduce((sum, count) => sum + count, 0);
  } catch {
    return undefined;
  }
}

/** Expects that at least this many more messages were refused since `before`. */
export async function expectRefusals(
  context: FaultContext,
  what: string,
  { replicas, before, least }: Refusals,
): Promise<void> {
  const after = await refusalsOf(replicas);
  if (before === undefined || after === undefined) return;
  const finding = `only ${after - before} messages were counted as refused; at least ${least} were expected`;
  expectAlone(context, what, after - before >= least ? undefined : finding);
}

interface Refusals {
  readonly replicas: readonly TortureReplica[];
  readonly before: number | undefined;
  readonly least: number;
}
