/** What at least one run must reach. An exploration that never gets there has shown nothing. */
import type { Property } from '../system.ts';
import { type Cluster, followerGoals } from './follower-goals.ts';
import { chosenIn, endOf, type EpochGhost, type Ghost } from './ghost.ts';
import type { CoreScope } from './scope.ts';

export function reachableProperties(scope: CoreScope): readonly Property<Cluster>[] {
  const served = {
    name: 'a read that follows a chosen slot gets its index',
    holds: ({ read }: Ghost) => read?.stage === 'readIndexed' && read.mustSee > 0,
  };
  const asksLeader = scope.reader !== 0 && !scope.collects;
  const observed = [...logProperties(scope), ...(asksLeader ? [served] : [])].map(
    ({ name, holds }) => ({ name, holds: ({ ghost }: Cluster) => holds(ghost) }),
  );
  return [...observed, ...followerGoals(scope)];
}

function logProperties(scope: CoreScope): readonly Property<Ghost>[] {
  if (scope.nextVoters.length > 0) return STOPPED;
  // A leader fills two slots: one with its `NOOP` and one with its command.
  const slotsFilled = Math.min(scope.slots, (scope.commands ? 2 : 1) * scope.proposers);
  const slots = Array.from({ length: slotsFilled }, (_, index) => index + 1);
  const proposers = Array.from({ length: scope.proposers }, (_, index) => index + 1);
  const inSlots = slots.map((slot) => ({
    name: `something is chosen in slot ${slot}`,
    holds: (ghost: Ghost) => firstOf(ghost, (epoch) => chosenIn(epoch, slot).length > 0),
  }));
  if (scope.slots < 2 || !scope.commands) return inSlots;
  // After a settled start, a rival's command follows two `NOOP`s.
  const fitting = scope.settled && scope.slots < 3 ? [1] : proposers;
  const commands = fitting.map((proposer) => ({
    name: `the command of replica ${proposer} is chosen`,
    holds: (ghost: Ghost) => firstOf(ghost, (epoch) => isCommandChosen(epoch, slots, proposer)),
  }));
  const all = {
    name: 'all commands are chosen',
    holds: (ghost: Ghost) =>
      firstOf(ghost, (epoch) => proposers.every((one) => isCommandChosen(epoch, slots, one))),
  };
  return [...inSlots, ...commands, ...(scope.slots < 2 * scope.proposers ? [] : [all])];
}

const STOPPED: readonly Property<Ghost>[] = [
  {
    name: 'the first epoch ends',
    holds: (ghost) => firstOf(ghost, (epoch) => endOf(epoch) !== undefined),
  },
  {
    name: 'a replica leads in the second epoch',
    holds: ({ epochs }) => (epochs[1]?.attempts.length ?? 0) > 0,
  },
  {
    name: 'something is chosen in the second epoch',
    holds: ({ epochs }) =>
      epochs
        .slice(1)
        .some((one) => one.attempts.some(({ slot }) => chosenIn(one, slot).length > 0)),
  },
];

function firstOf({ epochs }: Ghost, holds: (epoch: EpochGhost) => boolean): boolean {
  const [first] = epochs;
  return first !== undefined && holds(first);
}

function isCommandChosen(epoch: EpochGhost, slots: readonly number[], proposer: number): boolean {
  return slots.some((slot) =>
    chosenIn(epoch, slot).some(
      ({ command }) => command.type === 'batch' && command.bytes[0] === proposer,
    ),
  );
}
