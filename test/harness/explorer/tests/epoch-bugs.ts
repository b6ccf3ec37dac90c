/** Bugs in the transition between epochs, planted in a copy of the core as in `core-bugs.ts`. */
import { type CoreScope, DEFAULT_CORE_SCOPE } from '../core/scope.ts';
import type { CoreBug } from './core-bugs.ts';

/** Replica 1 ends the first epoch. The second epoch does not include replica 3. */
const STOP: CoreScope = {
  ...DEFAULT_CORE_SCOPE,
  crashes: 0,
  proposers: 1,
  slots: 3,
  nextVoters: [1, 2],
};
const LEADER_ABOVE = [
  {
    file: 'paxos/additions/in-phase2.ts',
    find: '  if (role.stop !== undefined) return false;',
    replace: '',
  },
  {
    file: 'paxos/phase2.ts',
    find: "  assert(role.stop === undefined, 'I20: nothing is proposed above a stop');",
    replace: '',
  },
];

export const EPOCH_BUGS: readonly CoreBug[] = [
  {
    name: 'M85: a membership counts as soon as it is accepted',
    scope: STOP,
    found: 'I20',
    depth: 6,
    mutations: [
      {
        file: 'paxos/acceptor-record.ts',
        find: '  acceptor.highestSlot = Math.max(acceptor.highestSlot, slot);\n  write',
        replace: `  if (command.type === 'stop') core.ended = { slot, membership: command.membership };
  acceptor.highestSlot = Math.max(acceptor.highestSlot, slot);
  write`,
      },
    ],
  },
  {
    name: 'M87: a phase 1 of the next epoch goes by the promises of the one before',
    scope: STOP,
    found: 'I9',
    depth: 8,
    mutations: [
      {
        file: 'paxos/phase1.ts',
        find: '  if (!isPhase1Quorum(core.membership, new Set(complete.map(([id]) => id)))) return;',
        replace: `  const ids = new Set(complete.map(([id]) => id));
  if (core.membership.epoch === 1 && !isPhase1Quorum(core.membership, ids)) return;`,
      },
    ],
  },
  {
    name: 'a leader proposes above its own stop',
    scope: { ...STOP, proposers: 2 },
    found: 'I20',
    depth: 11,
    mutations: LEADER_ABOVE,
  },
  {
    name: 'M91: commands above a stop are handed on',
    scope: { ...STOP, proposers: 2 },
    found: 'I20',
    depth: 16,
    mutations: [
      {
        file: 'paxos/reconfiguration/stops.ts',
        find: '  core.ended = { slot, membership: command.membership };',
        replace: '',
      },
    ],
  },
  {
    name: 'a leader that inherits a stop proposes a NOOP of its own above it',
    scope: { ...STOP, proposers: 2 },
    found: 'I20',
    depth: 10,
    mutations: [
      {
        file: 'paxos/phase2.ts',
        find: 'if (role.stop === undefined) proposeCommand(context, role, noop(context, ballot));',
        replace: 'proposeCommand(context, role, noop(context, ballot));',
      },
    ],
  },
  {
    name: 'the writes of the next epoch are numbered from 1',
    scope: { ...STOP, crashes: 1 },
    found: 'I6',
    depth: 8,
    mutations: [
      {
        file: 'paxos/reconfiguration/epochs.ts',
        find: '  core.writes = before.writes;',
        replace: '  core.writes = 0;',
      },
    ],
  },
];
