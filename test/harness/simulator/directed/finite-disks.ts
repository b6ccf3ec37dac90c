/**
 * A directed world with small disks, which cleaning and checkpoints fill too. Clients write until
 * they are refused, and then delete a part of every segment. The space must come back and writes
 * must resume, also if replicas crash meanwhile. The disk checks that it is never used up.
 */
import type { Operation } from '../../../../src/kv/operation.ts';
import type { WriteOutcome } from '../../../../src/replica/outcomes.ts';
import { markedContent, markedRevision } from '../clients/content.ts';
import { check } from '../ghost/invariant.ts';
import { UNBOUNDED } from '../plan/replica-limits.ts';
import { NO_TOKENS, ONE_VERSION } from '../plan/special-worlds.ts';
import { isLeading } from '../replica/replica-status.ts';
import type { DirectedWorld, Director } from './director.ts';

const CAPACITY_BYTES = 300_000;
const HARD_BYTES = 60_000;
const VALUE_BYTES = 5_000;
/** What is written until the leader hears of a full disk must fit below the watermark. */
const PAUSE_MS = 120;
/** One for each round. Only the larger one would be cleaned without a shortage. */
const DELETED_SHARES = [0.3, 0.6];
const RECOVERY_MS = 20_000;
const FREED_SHARE = 3 / 4;

export const FINITE_DISKS: DirectedWorld = {
  plan: {
    ...ONE_VERSION,
    ...NO_TOKENS,
    history: {
      historyMs: UNBOUNDED,
      historyRevisions: UNBOUNDED,
      historyBytes: UNBOUNDED,
    },
    engine: {
      segmentBytes: 100_000,
      checkpointBytes: 20_000,
      spanBytes: 300,
      workBytes: UNBOUNDED,
      pageEntries: 100,
      cacheBytes: 1_000,
    },
  },
  run(director) {
    const { founders } = director;
    for (const { diskSpace } of founders) diskSpace.limit(CAPACITY_BYTES, HARD_BYTES);
    overwrite(director);
    let keys: readonly string[] = [];
    for (const [round, share] of DELETED_SHARES.entries()) {
      keys = [...keys, ...fill(director, `round${round}/`)];
      const doomed = keys.filter((_, at) => (at * share) % 1 < share);
      deleteAndRecover(director, doomed);
      keys = keys.filter((key) => !doomed.includes(key));
    }
    // The clients of the healed world expect every write to be accepted.
    for (const { diskSpace } of founders) diskSpace.limit(Infinity, HARD_BYTES);
  },
};

/** Makes more history than the disks hold. */
function overwrite(director: Director): void {
  for (let bytes = 0; bytes < CAPACITY_BYTES; bytes += VALUE_BYTES) {
    check(
      put(director, 'hot'),
      'L1: history gives way before writes are refused',
      `${bytes} bytes`,
    );
  }
}

function fill(director: Director, prefix: string): readonly string[] {
  const keys: string[] = [];
  while (put(director, `${prefix}${keys.length}`)) keys.push(`${prefix}${keys.length}`);
  return keys;
}

function deleteAndRecover(director: Director, keys: readonly string[]): void {
  const { founders, random, world } = director;
  const minFreeBytes = (): number => Math.min(...founders.map(({ disk }) => disk.freeBytes));
  const wantedBytes = minFreeBytes() + FREED_SHARE * keys.length * VALUE_BYTES;
  for (const key of keys) {
    const { type } = submit(director, (number) => {
      const condition = { ifNoneMatch: [markedRevision(number)] };
      return { type: 'delete', key, prev: false, condition };
    });
    check(type === 'applied', 'L1: a full disk accepts deletes', key);
  }
  director.wait(random.between(0, 1_000));
  const victim = random.pick(founders);
  victim.crash(random.pick(['kill', 'power']));
  victim.start();
  const untilMs = world.time.nowMs() + RECOVERY_MS;
  world.runWhile(() => minFreeBytes() < wantedBytes && world.time.nowMs() < untilMs);
  const text = `${minFreeBytes()} bytes are free instead of ${wantedBytes}`;
  check(minFreeBytes() >= wantedBytes, 'L1: the space of deleted keys comes back', text);
  director.wait(1_000);
  check(put(director, 'hot'), 'L1: writes resume after deletes', `${keys.length} were deleted`);
}

/** Returns false if the write is refused for lack of space. */
function put(director: Director, key: string): boolean {
  director.wait(PAUSE_MS);
  const outcome = submit(director, (number) => {
    return { type: 'put', key, ...markedContent(number, VALUE_BYTES), prev: false };
  });
  return outcome.type === 'applied';
}

/** Repeats a write that fails because a leader with a full disk is handing over. */
function submit(director: Director, make: (number: number) => Operation): WriteOutcome {
  const outcomes: WriteOutcome[] = [];
  const leader = director.founders.find(isLeading) ?? director.settle(director.founders);
  director.world.clients.submit(leader, make, (outcome) => outcomes.push(outcome));
  director.until('a write is answered', () => outcomes.length > 0);
  const [outcome] = outcomes;
  const isRefused = outcome?.type === 'notApplied' && outcome.reason === 'diskFull';
  if (outcome?.type === 'applied' || isRefused) return outcome;
  director.wait(PAUSE_MS);
  return submit(director, make);
}
