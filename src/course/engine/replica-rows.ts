/** Formats each replica's state as table rows, and all the replicas' logs as a grid. */
import type { Ballot } from '../../paxos/ballot.ts';
import type { CoreState } from '../../paxos/core-state.ts';
import { readBound } from '../../paxos/reads/read-bound.ts';
import { plainCommand } from './log-messages.ts';
import { showVoters, standingOf } from './members.ts';
import type { Disk } from './replica-disk.ts';
import type { Cell, Row, Scene } from './run.ts';
import type { Votes } from './votes.ts';
import type { Words } from './words.ts';

export interface Replica {
  readonly core: CoreState;
  readonly disk: Disk;
  /** The commands that the state machine has executed, in slot order. */
  readonly executed: readonly string[];
}

const NONE = '–';

type ShowBallot = (ballot: Ballot) => string;

export function replicaRows(
  { core, disk, executed }: Replica,
  { roles, rows }: Words,
  show: ShowBallot,
): readonly Omit<Row, 'isNew'>[] {
  const { promised } = core.acceptor;
  const isDurable = disk.promised.round >= promised.round;
  const isLogDurable = disk.chosenUpTo >= core.learner.chosenUpTo;
  return [
    {
      name: rows.role,
      value: `${roles[standingOf(core) ?? core.role.name]}${ballotOf(core, show)}`,
      isDurable: false,
    },
    { name: rows.promised, value: promised.round === 0 ? NONE : show(promised), isDurable },
    { name: rows.chosenUpTo, value: String(core.learner.chosenUpTo), isDurable: isLogDurable },
    { name: rows.executed, value: executed.join(' ') || NONE, isDurable: isLogDurable },
  ];
}

/** The last slot that a read must wait for. Only a leader has one. */
export function readBoundRow(
  { core }: Replica,
  { rows }: Words,
  isIgnored: boolean,
): Omit<Row, 'isNew'> {
  const bound = isIgnored ? core.learner.chosenUpTo : readBound(core);
  const value = core.role.name === 'leader' ? String(bound) : NONE;
  return { name: rows.readBound, value, isDurable: false };
}

export function writesRow({ disk }: Replica, { rows }: Words): Omit<Row, 'isNew'> {
  return { name: rows.writes, value: String(disk.writes), isDurable: true };
}

export function votersRow({ core }: Replica, { rows }: Words): Omit<Row, 'isNew'> {
  // Without spaces, a narrow table does not break the list.
  const value = showVoters(core.membership).replaceAll(' ', ',');
  return { name: rows.voters, value, isDurable: true };
}

function ballotOf({ role }: CoreState, show: ShowBallot): string {
  return 'ballot' in role ? ` (${show(role.ballot)})` : '';
}

export function logOf(
  replicas: ReadonlyMap<string, Replica>,
  votes: Votes,
  show: ShowBallot,
): Scene['log'] {
  const last = Math.max(0, ...[...replicas.values()].map(({ core }) => core.acceptor.highestSlot));
  return Array.from({ length: last }, (_, index) => {
    const slot = index + 1;
    const [chosen, alsoChosen] = votes.chosenIn(slot);
    const cells = [...replicas].map(([who, replica]) => cellOf(who, replica, slot, show));
    return {
      slot,
      ...(chosen === undefined ? {} : { chosen }),
      ...(alsoChosen === undefined ? {} : { alsoChosen }),
      cells,
    };
  });
}

function cellOf(who: string, replica: Replica, slot: number, show: ShowBallot): Cell {
  const { core, executed } = replica;
  const entry = core.acceptor.accepted.get(slot);
  const accepted =
    entry === undefined
      ? {}
      : { accepted: { ballot: show(entry.ballot), command: plainCommand(entry.command) } };
  const command = executed[slot - 1];
  return {
    who,
    ...accepted,
    isLearned: slot <= core.learner.chosenUpTo,
    isApplied: slot <= executed.length,
    ...(command !== undefined && { executed: command }),
  };
}
