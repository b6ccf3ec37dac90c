/** The course's scenario scripts, in reading order. */
import type { Story } from './scenario.ts';
import { BLACKBOX } from './scenarios/blackbox.ts';
import { BROKEN_PROMISE } from './scenarios/broken-promise.ts';
import { FORGETFUL } from './scenarios/forgetful.ts';
import { GAP } from './scenarios/gap.ts';
import { LATE_ACCEPT } from './scenarios/late-accept.ts';
import { LATE_DUPLICATE } from './scenarios/late-duplicate.ts';
import { LEFT_BEHIND } from './scenarios/left-behind.ts';
import { LIVELOCK } from './scenarios/livelock.ts';
import { LIVELOCK_BACK_OFF } from './scenarios/livelock-back-off.ts';
import { LIVELOCK_LEADER } from './scenarios/livelock-leader.ts';
import { LONG_WAY } from './scenarios/long-way.ts';
import { MANY } from './scenarios/many.ts';
import { MULTI } from './scenarios/multi.ts';
import { STOP, TWO_MAJORITIES } from './scenarios/new-member.ts';
import { NO_WITNESS, OLD_DISK, SUSPECT } from './scenarios/old-disk.ts';
import { ONE_IS_ENOUGH } from './scenarios/one-is-enough.ts';
import { ORDINARY_READ } from './scenarios/ordinary-read.ts';
import { OWN_VALUE } from './scenarios/own-value.ts';
import { SAVED_TRIP } from './scenarios/saved-trip.ts';
import { SINGLE } from './scenarios/single.ts';
import { STALE_READ } from './scenarios/stale-read.ts';
import { TWO_LEADERS } from './scenarios/two-leaders.ts';

export const STORIES: readonly Story[] = [
  SINGLE,
  MANY,
  LEFT_BEHIND,
  LATE_DUPLICATE,
  BLACKBOX,
  LIVELOCK,
  LIVELOCK_BACK_OFF,
  LIVELOCK_LEADER,
  FORGETFUL,
  ONE_IS_ENOUGH,
  OWN_VALUE,
  BROKEN_PROMISE,
  LATE_ACCEPT,
  MULTI,
  GAP,
  TWO_LEADERS,
  ORDINARY_READ,
  LONG_WAY,
  SAVED_TRIP,
  STALE_READ,
  OLD_DISK,
  SUSPECT,
  NO_WITNESS,
  TWO_MAJORITIES,
  STOP,
];
