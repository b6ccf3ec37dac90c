/** Whether a request is a replay. replay-guard.ts keeps what these functions look at. */

/**
 * A `hello` replaces the sender's stream, a handover that has failed would begin again, and a fetch
 * holds back the log or ends the sender's snapshot. The other requests only read, and the other
 * messages are idempotent or, like `forward`, filtered by the replica.
 */
export const SINGLE_USE: ReadonlySet<string> = new Set([
  'hello',
  'handOver',
  'takeOver',
  'order',
  'fetchChosen',
  'fetchSnapshot',
]);

/** How many later frames may overtake a frame on other connections. */
export const REMEMBERED_SERIALS = 256;

/** How many processes of one peer are remembered before it gets a new challenge. */
export const REMEMBERED_RUNS = 16;

/** The used serials of one run of a sender. All up to `floor` count as used. */
export interface UsedSerials {
  readonly floor: number;
  readonly serials: readonly number[];
}

/** The used serials after this one; `undefined` if it is used already. */
export function afterSerial(
  { floor, serials }: UsedSerials,
  serial: number,
): UsedSerials | undefined {
  if (serial <= floor || serials.includes(serial)) return undefined;
  const all = [...serials, serial];
  if (all.length <= REMEMBERED_SERIALS) return { floor, serials: all };
  const lowest = Math.min(...all);
  return { floor: lowest, serials: all.filter((one) => one !== lowest) };
}

/**
 * A run's name begins with its challenge, and a new run needs the current one. Forgetting the old
 * runs to make room (`evicting`) must change the challenge, or their frames would be new again.
 */
export function judgeRun(
  challenge: string,
  runs: ReadonlyMap<string, UsedSerials>,
  name: string,
): 'known' | 'new' | 'evicting' | 'wrongChallenge' {
  if (runs.has(name)) return 'known';
  if (!name.startsWith(challenge)) return 'wrongChallenge';
  return runs.size < REMEMBERED_RUNS ? 'new' : 'evicting';
}
