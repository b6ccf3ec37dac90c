/** Read leases. */
import type { Mutant } from '../mutant.ts';
import { LEASE_TRANSFERS } from '../plans.ts';

const DROPPED_FOR_TRANSFER =
  '  role.leaderLease = undefined;\n  role.transfer = { to, ticks: 0, takesLastBatch };\n';

export const READ_LEASES: readonly Mutant[] = [
  {
    id: 'M55',
    priority: 'P1',
    title: 'a lease is measured by the wall clock',
    expected: ['I17', 'I15'],
    mutations: [
      {
        file: 'replica/reads/read-lease.ts',
        find: 'holdsLeaderLease(loop.core, nowMs) ||',
        replace: 'holdsLeaderLease(loop.core, this.#options.wallMs()) ||',
      },
    ],
    plan: { directed: 'wallClockSetBack' },
    hints: [1],
  },
  {
    id: 'M56',
    priority: 'P1',
    title: 'a lease starts when the grant arrives, not when it was requested',
    expected: ['I17'],
    mutations: [
      {
        file: 'paxos/leader-lease/holding.ts',
        find: '  { core }: StepContext,\n  { leaderLease: lease }: Leader,\n',
        replace: '  { core, nowMs }: StepContext,\n  { leaderLease: lease }: Leader,\n',
      },
      {
        file: 'paxos/leader-lease/holding.ts',
        find: '  const untilMs = sentAtMs + countedMs(',
        replace: '  const untilMs = nowMs + countedMs(',
      },
    ],
    plan: { directed: 'lateGrants' },
    hints: [1],
  },
  {
    id: 'M57a',
    priority: 'P1',
    title: 'a restarted replica votes immediately, ignoring leases that it granted before',
    expected: ['I17', 'I15'],
    mutations: [
      {
        file: 'paxos/core.ts',
        find: '  core.grantedLeaderLease.silentUntilMs = options.nowMs + options.limits.leaseGrantMs;\n',
        replace: '',
      },
    ],
    plan: { directed: 'grantersRestart' },
    hints: [1],
  },
  {
    id: 'M57b',
    priority: 'P1',
    title: 'a closed connection ends a granted lease',
    expected: ['I17', 'I15'],
    mutations: [
      {
        file: 'paxos/leadership/election.ts',
        find: "  if (election.heard.leader !== peer || core.role.name !== 'follower') return;\n",
        replace: `  if (election.heard.leader !== peer || core.role.name !== 'follower') return;
  core.grantedLeaderLease.last = undefined;\n`,
      },
    ],
    plan: { directed: 'holderDisconnects' },
    hints: [1],
  },
  {
    id: 'M57c',
    priority: 'P1',
    title: 'a replica that granted a lease campaigns before the lease ends',
    expected: ['I17', 'I15'],
    mutations: [
      {
        file: 'paxos/leadership/ticks.ts',
        find: '!mayCampaign(core) || isBoundByLeaderLease(context, core.self)) loseLeader',
        replace: '!mayCampaign(core)) loseLeader',
      },
    ],
    plan: { directed: 'holderDisconnects', leaseless: 1 },
    hints: [1],
  },
  {
    id: 'M59',
    priority: 'P1',
    title: 'a leader keeps its lease while it transfers its leadership',
    expected: ['I15', 'I17'],
    mutations: [
      {
        file: 'paxos/leadership/transfer.ts',
        find: DROPPED_FOR_TRANSFER,
        replace: '  role.transfer = { to, ticks: 0, takesLastBatch };\n',
      },
      // Without the assertion, so that the simulator has to find the harm.
      {
        file: 'paxos/leader-lease/holding.ts',
        find: 'assert(role.transfer === undefined,',
        replace: 'assert(true,',
      },
    ],
    plan: LEASE_TRANSFERS,
    hints: [5],
  },
  {
    id: 'O120',
    priority: 'P1',
    title: 'a leader holds a lease before the NOOP of its own ballot is chosen',
    expected: ['I15'],
    mutations: [
      {
        file: 'paxos/leader-lease/holding.ts',
        find: '  if (!isNoopChosen(core)) return false;\n',
        replace: '',
      },
    ],
    plan: { directed: 'unannouncedWrite' },
    hints: [1],
  },
  {
    id: 'O121',
    priority: 'P1',
    title: 'nothing checks whether the machine was frozen',
    expected: ['I17', 'I15'],
    mutations: [
      {
        file: 'replica/reads/read-lease.ts',
        find: 'leaseMs > 0 && aheadMs',
        replace: 'leaseMs < 0 && aheadMs',
      },
    ],
    plan: { directed: 'holderSuspended' },
    hints: [1],
  },
];
