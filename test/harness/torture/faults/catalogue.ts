/** All faults, and how to find them by name. */
import type { Fault } from '../fault.ts';
import { BOOTSTRAP } from './bootstrap.ts';
import { CLOCKS } from './clocks.ts';
import { DAMAGE } from './damage.ts';
import { DAMAGED_FILES, SHORT_FILES } from './damaged-files.ts';
import { DISK_ERRORS } from './disk-errors.ts';
import { EXACT_KILLS } from './exact-kills.ts';
import { FLAP } from './flap.ts';
import { FOREIGN } from './foreign.ts';
import { FULL_DISK } from './full-disk.ts';
import { KILL } from './kill.ts';
import { LOPSIDED } from './lopsided.ts';
import { LOST_DISK, OLD_COPY } from './lost-disk.ts';
import { LYING_DISK } from './lying-disk.ts';
import { MEMBERSHIP } from './membership.ts';
import { OVERLOAD } from './overload.ts';
import { PARTITION } from './partition.ts';
import { PAUSE } from './pause.ts';
import { REPEAT, SLOW } from './bad-links.ts';
import { RETRIES } from './retries.ts';
import { SECOND_PROCESS } from './second-process.ts';
import { SLOW_CLIENTS } from './slow-clients.ts';
import { SLOW_DISK } from './slow-disk.ts';
import { SNAPSHOT } from './snapshot.ts';
import { STALL } from './stall.ts';
import { STOP } from './stop.ts';
import { THREE_DAMAGED } from './three-damaged.ts';

/** Faults that need only signals, sockets, links and the API. */
const PROCESS_AND_NETWORK_FAULTS: readonly Fault[] = [
  KILL,
  STOP,
  PAUSE,
  STALL,
  PARTITION,
  LOPSIDED,
  FLAP,
  SLOW,
  REPEAT,
  DAMAGE,
  FOREIGN,
  SECOND_PROCESS,
  MEMBERSHIP,
  SNAPSHOT,
  OVERLOAD,
  SLOW_CLIENTS,
  RETRIES,
  BOOTSTRAP,
];

/** Faults of disks and clocks. Most of them need the shim. */
const DISK_FAULTS: readonly Fault[] = [
  CLOCKS,
  FULL_DISK,
  DISK_ERRORS,
  LYING_DISK,
  DAMAGED_FILES,
  SHORT_FILES,
  THREE_DAMAGED,
  LOST_DISK,
  OLD_COPY,
  SLOW_DISK,
  EXACT_KILLS,
];

/** In the order of their numbers. */
export const FAULTS: readonly Fault[] = [...PROCESS_AND_NETWORK_FAULTS, ...DISK_FAULTS].toSorted(
  (a, b) => a.id.localeCompare(b.id, 'en', { numeric: true }),
);

/** By `N5`, `n5` or `partition`; `undefined` if there is no such fault. */
export function findFault(nameOrId: string): Fault | undefined {
  const asked = nameOrId.toLowerCase();
  return FAULTS.find(({ id, name }) => name === asked || id.toLowerCase() === asked);
}
