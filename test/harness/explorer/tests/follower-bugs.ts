/** Bugs in followers' quorums and read leases, planted in a copy of the core as in `core-bugs.ts`. */
import { PREPARED_STATES } from '../core/prepared-states.ts';
import type { CoreBug } from './core-bugs.ts';
import {
  ALL_HOLD,
  ALL_VOTES,
  FIVE,
  GRANT_AND_RIVAL,
  HOLDER_LEADS,
  LEASE_AND_CRASH,
  LEASE_AND_RIVAL,
  LEASE_AND_STOP,
  READ_AND_RIVAL,
  RENEWAL,
  RESTART,
  SLOW_LEADER,
  TWO_HOLDERS,
} from './follower-scopes.ts';

const STALE_LEASE = 'I15: a lease read';

export const FOLLOWER_BUGS: readonly CoreBug[] = [
  {
    name: 'a grant rests on a heartbeat from before the request',
    scope: PREPARED_STATES['lease-request'],
    found: STALE_LEASE,
    depth: 9,
    mutations: [
      {
        file: 'paxos/member-leases/granting.ts',
        find: 'nextBeat: role.beats.sent + 1',
        replace: 'nextBeat: role.beats.sent',
      },
    ],
  },
  {
    name: "an old leader's late vote counts for the new leader",
    scope: PREPARED_STATES['shared-vote'],
    found: 'I11',
    depth: 4,
    mutations: [
      {
        file: 'paxos/shared-votes/tally.ts',
        find: 'isSame(ballot, core.tally.ballot) ? core.tally : undefined',
        replace: 'core.tally',
      },
    ],
  },
  {
    name: "an old leader's vote is kept for the new leader",
    scope: PREPARED_STATES['shared-vote'],
    found: 'I11',
    depth: 4,
    mutations: [
      {
        file: 'paxos/shared-votes/tally.ts',
        find: '= newTally(ballot);',
        replace: '= { ...newTally(ballot), leaderUpTo: core.tally.leaderUpTo };',
      },
    ],
  },
  {
    name: 'all votes of an old ballot are kept for the new leader',
    scope: PREPARED_STATES['shared-votes-of-five'],
    found: 'I11',
    depth: 3,
    mutations: [
      {
        file: 'paxos/shared-votes/tally.ts',
        find: '= newTally(ballot);',
        replace: '= { ...core.tally, ballot };',
      },
    ],
  },
  {
    name: "a follower learns from a quorum without the leader's vote",
    scope: SLOW_LEADER,
    found: 'I15',
    depth: 9,
    mutations: [
      { file: 'paxos/shared-votes/tally.ts', find: 'chosenUpTo < leaderUpTo && ', replace: '' },
      {
        file: 'paxos/shared-votes/tally.ts',
        find: '.add(ballot.leader).add(self);',
        replace: '.add(self);\n  if (slot <= core.tally.leaderUpTo) voted.add(ballot.leader);',
      },
    ],
  },
  {
    name: 'a follower of five learns from two votes',
    scope: FIVE,
    found: 'I11',
    depth: 3,
    mutations: [
      {
        file: 'paxos/shared-votes/tally.ts',
        find: '!isPhase2Quorum(membership, voted)',
        replace: 'voted.size < 2',
      },
    ],
  },
  {
    name: "a follower reads with the leader's bound and no quorum",
    scope: READ_AND_RIVAL,
    found: 'I15',
    depth: 8,
    mutations: [
      {
        file: 'paxos/reads/quorum-reads.ts',
        find: ' || !isPhase2Quorum(core.membership, open.confirmed)',
        replace: '',
      },
    ],
  },
  {
    name: 'a reader without a vote counts itself',
    scope: READ_AND_RIVAL,
    found: 'I15',
    depth: 8,
    mutations: [
      {
        file: 'paxos/reads/quorum-reads.ts',
        find: '!isPhase2Quorum(core.membership, open.confirmed)',
        replace: 'open.confirmed.size < core.membership.quorums.phase2',
      },
    ],
  },
  {
    name: 'an acceptor confirms a read below its promise',
    scope: READ_AND_RIVAL,
    found: 'I15',
    depth: 10,
    mutations: [
      {
        file: 'paxos/reads/quorum-reads.ts',
        find: 'if (mayConfirm(core, ballot)) sendNow',
        replace: 'sendNow',
      },
    ],
  },
  {
    name: "the bound for a follower's quorum ignores shared votes",
    scope: ALL_VOTES,
    found: 'I15',
    depth: 10,
    mutations: [
      {
        file: 'paxos/reads/quorum-reads.ts',
        find: 'readIndex: readBound(core)',
        replace: 'readIndex: core.learner.chosenUpTo',
      },
    ],
  },
  {
    name: 'a leader delivers without a holder',
    scope: TWO_HOLDERS,
    found: STALE_LEASE,
    depth: 3,
    mutations: [
      {
        file: 'paxos/additions/in-phase2.ts',
        find: 'awaitedHolders(context, role, slot).length === 0',
        replace: 'true',
      },
    ],
  },
  {
    name: 'a learner delivers without a holder',
    scope: TWO_HOLDERS,
    found: STALE_LEASE,
    depth: 3,
    mutations: [
      {
        file: 'paxos/shared-votes/tally.ts',
        find: '(id) => voted.has(id)',
        replace: '() => true',
      },
    ],
  },
  {
    name: 'a proposal that was recovered from disk waits for no holder',
    scope: LEASE_AND_CRASH,
    found: STALE_LEASE,
    depth: 5,
    mutations: [
      {
        file: 'paxos/shared-votes/tally.ts',
        find: 'voted.has(id)) === true',
        replace: 'voted.has(id)) !== false',
      },
    ],
  },
  {
    name: "a holder's read index ignores its votes",
    scope: TWO_HOLDERS,
    found: STALE_LEASE,
    depth: 5,
    mutations: [
      {
        file: 'paxos/member-leases/holding.ts',
        find: 'held.upTo = Math.max(held.upTo, slot);',
        replace: '',
      },
    ],
  },
  {
    name: "a holder's read index ignores the slot of its grant",
    scope: RENEWAL,
    found: STALE_LEASE,
    depth: 11,
    mutations: [
      {
        file: 'paxos/member-leases/holding.ts',
        find: 'held.upTo = Math.max(held.upTo, upTo);',
        replace: '',
      },
    ],
  },
  {
    name: 'a lease counts from the arrival of its grant',
    scope: RENEWAL,
    found: STALE_LEASE,
    depth: 5,
    mutations: [
      {
        file: 'paxos/member-leases/holding.ts',
        find: 'fromMs + countedMs',
        replace: 'nowMs + countedMs',
      },
    ],
  },
  {
    name: 'a new leader assumes no leases',
    scope: LEASE_AND_RIVAL,
    found: STALE_LEASE,
    depth: 5,
    mutations: [
      {
        file: 'paxos/member-leases/granting.ts',
        find: 'inheritedUntilMs: nowMs + readLeaseMs',
        replace: 'inheritedUntilMs: 0',
      },
    ],
  },
  {
    name: 'a lease survives a promise of a higher ballot',
    scope: LEASE_AND_RIVAL,
    found: STALE_LEASE,
    depth: 7,
    mutations: [
      {
        file: 'paxos/member-leases/holding.ts',
        find: 'if (isHigher(acceptor.promised, held.ballot)) return undefined;',
        replace: '',
      },
      {
        file: 'paxos/member-leases/holding.ts',
        find: 'isSame(held.ballot, election.heard) && ',
        replace: '',
      },
    ],
  },
  {
    name: 'a leader grants without a confirmed heartbeat',
    scope: GRANT_AND_RIVAL,
    found: STALE_LEASE,
    depth: 10,
    mutations: [
      { file: 'paxos/member-leases/granting.ts', find: 'nextBeat <= confirmed', replace: 'true' },
    ],
  },
  {
    name: 'a leader counts its own lease from now, not from its confirmed heartbeat',
    scope: HOLDER_LEADS,
    found: STALE_LEASE,
    depth: 8,
    mutations: [
      {
        file: 'paxos/member-leases/holding.ts',
        find: 'extend(context, ballot, sentAtMs, 0)',
        replace: 'extend(context, ballot, context.nowMs, 0)',
      },
    ],
  },
  {
    name: "a leader's own lease ignores shared votes",
    scope: ALL_HOLD,
    found: STALE_LEASE,
    depth: 5,
    mutations: [
      {
        file: 'paxos/member-leases/holding.ts',
        find: '? readBound(core) :',
        replace: '? core.learner.chosenUpTo :',
      },
    ],
  },
  {
    name: 'a lease survives a stop',
    scope: LEASE_AND_STOP,
    found: STALE_LEASE,
    depth: 10,
    mutations: [{ file: 'paxos/member-leases/holding.ts', find: ' && !held.hasStop', replace: '' }],
  },
  {
    name: 'a leader grants after it has proposed a stop',
    scope: { ...LEASE_AND_STOP, beats: 3 },
    found: STALE_LEASE,
    depth: 20,
    mutations: [
      {
        file: 'paxos/member-leases/granting.ts',
        find: 'if (!mayServeReads(core, role)) return undefined;',
        replace: '',
      },
    ],
  },
  {
    name: 'a holder uses a lease that it has returned',
    scope: TWO_HOLDERS,
    found: STALE_LEASE,
    depth: 5,
    mutations: [
      {
        file: 'paxos/member-leases/holding.ts',
        find: ' && !core.memberLease.isReturned',
        replace: '',
      },
    ],
  },
  {
    name: 'a restarted holder takes a grant for its last process',
    scope: RESTART,
    found: STALE_LEASE,
    depth: 6,
    mutations: [
      { file: 'paxos/member-leases/holding.ts', find: ' || fromMs > nowMs', replace: '' },
    ],
  },
  {
    name: 'a late return ends the lease of the next process',
    scope: RESTART,
    found: STALE_LEASE,
    depth: 12,
    mutations: [
      {
        file: 'paxos/member-leases/granting.ts',
        find: 'nonce < firstNonce || nonce > lastNonce',
        replace: 'false',
      },
    ],
  },
];
