/** Becoming leader, keeping the leadership, and stepping down. */
import type { Mutant } from '../mutant.ts';
import { CALM } from '../plans.ts';

const CHECK_FIRST = `  askPeers(context, role);
  if (isPhase1Quorum(core.membership, role.granted)) startCampaign(context, undefined);`;
const REFUSE_LOWER_HEARTBEAT = `  if (isHigher(core.acceptor.promised, message.ballot)) {
    reject(context, from, message.ballot);
    // Still learn chosen slots`;

export const LEADERSHIP: readonly Mutant[] = [
  {
    id: 'M24a',
    priority: 'P1',
    title: 'a refused leader or candidate campaigns again immediately with a higher ballot',
    expected: ['L1', 'L3', 'L4'],
    mutations: [
      {
        file: 'paxos/phase1.ts',
        find: "  stepDown(context, roleCause('higher_promise'));",
        replace: '  startCampaign(context, undefined);',
      },
    ],
    plan: { directed: 'leaderReturns' },
    hints: [1],
  },
  {
    id: 'M24b',
    priority: 'P1',
    title: 'a candidate ignores refusals and retries the same ballot forever',
    expected: ['L1', 'L3', 'L4'],
    mutations: [
      {
        file: 'paxos/phase1.ts',
        find: "  stepDown(context, roleCause('higher_promise'));",
        replace: '',
      },
      {
        file: 'paxos/leadership/ticks.ts',
        find: `    backOff(context, roleCause('campaign_timed_out'));
    return;`,
        replace: '    role.ticks = 0;',
      },
    ],
    plan: { directed: 'outdatedCandidate' },
    hints: [1],
  },
  {
    id: 'M44a',
    priority: 'P1',
    title: 'a heartbeat of a lower ballot counts as a sign of life of the leader',
    expected: ['L1', 'L3', 'L5'],
    mutations: [
      {
        file: 'paxos/leadership/heartbeats.ts',
        find: REFUSE_LOWER_HEARTBEAT,
        replace: REFUSE_LOWER_HEARTBEAT.replace(
          '    reject(',
          '    core.election.ticksSinceLeader = 0;\n    reject(',
        ),
      },
    ],
    plan: { directed: 'onlyEchoes' },
    hints: [1],
  },
  {
    id: 'M44b',
    priority: 'P1',
    title: 'a heartbeat of a lower ballot redirects clients to its sender',
    expected: ['L1', 'L3', 'L5', 'I17', 'I22'],
    mutations: [
      {
        file: 'paxos/leadership/heartbeats.ts',
        find: REFUSE_LOWER_HEARTBEAT,
        replace: REFUSE_LOWER_HEARTBEAT.replace(
          '    reject(',
          `    core.election.ticksSinceLeader = 0;
    core.election.leader = from;
    reject(`,
        ),
      },
    ],
    plan: { directed: 'onlyEchoes' },
    hints: [1],
  },
  {
    id: 'M45a',
    priority: 'P1',
    title: 'there is no campaign check, and acceptors do not stay with their leader',
    expected: ['L1', 'L3'],
    mutations: [
      {
        file: 'paxos/leadership/pre-vote.ts',
        find: CHECK_FIRST,
        replace: '  startCampaign(context, undefined);',
      },
      {
        file: 'paxos/leadership/election.ts',
        find: '  return election.ticksSinceLeader < limits.leaderTimeoutTicks + graceTicksOf(core);',
        replace: '  return false;',
      },
    ],
    hints: [57],
  },
  {
    id: 'M45b',
    priority: 'P1',
    title: 'there is no campaign check',
    expected: ['L3'],
    mutations: [
      {
        file: 'paxos/leadership/pre-vote.ts',
        find: CHECK_FIRST,
        replace: '  startCampaign(context, undefined);',
      },
    ],
    hints: [37],
  },
  {
    id: 'M46',
    priority: 'P1',
    title: 'a leader with a hung disk keeps its leadership',
    expected: ['L1'],
    mutations: [
      {
        file: 'paxos/leadership/ticks.ts',
        find: '  if (diskStalled) {',
        replace: '  if (core.writes < 0) {',
      },
    ],
    plan: { directed: 'hungLeader' },
    hints: [1],
  },
  {
    id: 'M47',
    priority: 'P1',
    title: 'a leader without a quorum keeps its leadership',
    expected: ['L1', 'L2'],
    mutations: [
      {
        file: 'paxos/leadership/ticks.ts',
        find: '  if (!reachesQuorum(core, role)) {',
        replace: '  if (core.writes < 0) {',
      },
    ],
    plan: { directed: 'onlyEchoes' },
    hints: [1],
  },
  {
    id: 'M48',
    priority: 'P1',
    title: 'a replica forwards a forwarded command again',
    expected: ['I14', 'I25', 'L2'],
    mutations: [
      {
        file: 'replica/writes/forwarding.ts',
        find: `    if (role.name !== 'leader' || !isSame(role.ballot, message.ballot)) return;
    const stamp = stampOf(membership, role.ballot);`,
        replace: '    const stamp = stampOf(membership, message.ballot);',
      },
      {
        file: 'replica/writes/proposer.ts',
        find: 'return origin !== undefined;',
        replace: 'return origin === 0;',
      },
    ],
    hints: [10],
  },
  {
    id: 'M109',
    priority: 'P1',
    title: 'ticks that a stall delayed fire in a burst and look like a silent leader',
    expected: ['L3'],
    mutations: [
      {
        file: 'replica/housekeeping.ts',
        find: 'let left = this.#ticksSinceVote(ticks, nowMs) + madeUp;',
        replace: 'let left = ticks + Math.min(500, lateTicks);',
      },
    ],
    plan: { ...CALM, events: 500, frozen: 1 },
    hints: [13],
  },
  {
    id: 'O13',
    priority: 'P1',
    title: 'a duplicate of an old heartbeat counts as a sign of life of the leader',
    expected: ['L1', 'L3', 'L5'],
    mutations: [
      {
        file: 'paxos/leadership/election.ts',
        find: '  const isLatest = !isSame(ballot, election.heard) || beat > election.beat;',
        replace: '  const isLatest = beat > 0;',
      },
    ],
    plan: { directed: 'onlyEchoes' },
    hints: [1],
  },
  {
    id: 'O14',
    priority: 'P1',
    title: 'a duplicate of an old answer keeps a leader from stepping down',
    expected: ['L1', 'L3', 'L5'],
    mutations: [
      {
        file: 'paxos/leadership/heartbeats.ts',
        find: '  if (beat > (answers.get(from)?.beat ?? 0)) {',
        replace: '  if (beat > 0) {',
      },
    ],
    plan: { directed: 'onlyEchoes' },
    hints: [1],
  },
  {
    id: 'O15',
    priority: 'P1',
    title: 'a proposal that was already accepted counts as a sign of life of the leader',
    expected: ['L1', 'L3', 'L5'],
    mutations: [
      {
        file: 'paxos/acceptor.ts',
        find: 'isNews = accept(context, message);',
        replace: 'isNews = accept(context, message) || true;',
      },
    ],
    plan: { directed: 'onlyEchoes' },
    hints: [1],
  },
  {
    id: 'O127a',
    priority: 'P1',
    title: 'failed campaigns do not make later ones more patient',
    expected: ['L1'],
    mutations: [
      {
        file: 'paxos/leadership/ticks.ts',
        find: 'withBackoff(core.election, 2 * core.limits.leaderTimeoutTicks) + core.extraTicks',
        replace: '2 * core.limits.leaderTimeoutTicks',
      },
    ],
    plan: { directed: 'slowGoBetween' },
    hints: [1],
  },
  {
    id: 'O331',
    priority: 'P1',
    title: 'a leader goes on in its ballot after it has promised that of its successor',
    expected: ['P1a'],
    mutations: [
      {
        file: 'paxos/leadership/transfer.ts',
        find: '  if (isSame(acceptor.promised, role.ballot)) return;',
        replace: '  if (isSame(acceptor.promised, acceptor.promised)) return;',
      },
    ],
    plan: { directed: 'lostTakeOver' },
    hints: [1],
  },
];
