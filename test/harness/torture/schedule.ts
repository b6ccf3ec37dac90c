/**
 * Decides when each fault occurs. Faults of one lane occur one after another; faults of different
 * lanes may overlap. So a process may be killed while a link is cut. But two disks are not damaged
 * at the same time, because together that might leave no majority of intact disks.
 */
import type { Random } from '../simulator/random.ts';
import type { Fault, FaultContext } from './fault.ts';

const LANES: readonly ReadonlySet<string>[] = [
  new Set(['N5', 'N6', 'N7', 'N8', 'N9', 'N10', 'N11']),
  new Set(['N14', 'N15', 'N16', 'N17', 'N18', 'N19', 'N20', 'N21', 'N22', 'N24', 'N31']),
];
/** The pause between two episodes of a lane. */
const MIN_PAUSE_MS = 500;
const MAX_PAUSE_MS = 4_000;

/** Faults in different lists may overlap. */
export function lanesOf(faults: readonly Fault[]): readonly (readonly Fault[])[] {
  const others = faults.filter(({ id }) => !LANES.some((lane) => lane.has(id)));
  const lanes = LANES.map((lane) => faults.filter(({ id }) => lane.has(id)));
  return [others, ...lanes].filter((lane) => lane.length > 0);
}

export interface ScheduleOptions {
  readonly faults: readonly Fault[];
  readonly random: (name: string) => Random;
  /** The context of one fault, whose marks and expectations carry its id. */
  readonly contextOf: (fault: Fault, random: Random) => FaultContext;
  /** Ends the run early. */
  readonly giveUp: () => void;
}

/**
 * Runs episodes of all faults, each in turn, until the run is over. Resolves when the last episode
 * has ended. If an episode throws, waits for the other lanes and then rejects with that error.
 */
export async function runFaults(options: ScheduleOptions, isOver: () => boolean): Promise<void> {
  const lanes = lanesOf(options.faults);
  const running = lanes.map((lane, index) => runLane(options, lane, index, isOver));
  try {
    await Promise.all(running);
  } catch (error) {
    options.giveUp();
    await Promise.allSettled(running);
    throw error;
  }
}

async function runLane(
  options: ScheduleOptions,
  lane: readonly Fault[],
  index: number,
  isOver: () => boolean,
): Promise<void> {
  const random = options.random(`lane ${index}`);
  const contexts = new Map(
    lane.map((fault) => [fault, options.contextOf(fault, options.random(fault.id))] as const),
  );
  while (!isOver()) {
    for (const fault of random.shuffle(lane)) {
      const context = contexts.get(fault);
      if (context === undefined || isOver()) return;
      await fault.episode(context);
      await context.lasts(random.between(MIN_PAUSE_MS, MAX_PAUSE_MS));
    }
  }
}
