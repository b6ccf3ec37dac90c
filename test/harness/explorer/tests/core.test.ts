/**
 * Explores the real core in scopes that take a second or two. The numbers of states are only
 * observed. They may change with the core's messages or state.
 */
import { describe, expect, test } from 'vitest';
import { step } from '../../../../src/paxos/core.ts';
import type {
  AcceptorState,
  Candidate,
  CoreState,
  InFlight,
  Leader,
  LearnerState,
} from '../../../../src/paxos/core-state.ts';
import type { Beats, ElectionState } from '../../../../src/paxos/leadership/state.ts';
import type { MemberLease, MemberLeaseHolder } from '../../../../src/paxos/member-leases/state.ts';
import type { Tally } from '../../../../src/paxos/shared-votes/state.ts';
import { CoreSystem } from '../core/core-system.ts';
import { newMachine } from '../core/machine.ts';
import { PREPARED_STATES } from '../core/prepared-states.ts';
import { explore, isClean } from '../explorer.ts';
import {
  ALL_HOLD,
  ALL_VOTES,
  FIVE,
  HOLDER_LEADS,
  LEASE_AND_CRASH,
  LEASE_AND_RIVAL,
  LEASE_AND_STOP,
  READ_AND_RIVAL,
  READ_AND_STOP,
  RENEWAL,
  RESTART,
  SLOW_LEADER,
  TWO_HOLDERS,
} from './follower-scopes.ts';
import { CALM, ONE_SLOT, STOP, READ, FOUR, COMES_BACK, outcomeOf } from './core-scopes.ts';

describe('the core at small scope', () => {
  test.each([
    ['one slot', ONE_SLOT, 2_461],
    ['one slot, with the first heartbeats', { ...ONE_SLOT, heartbeats: true }, 49_849],
    ['one slot, with one duplicated message', { ...ONE_SLOT, duplicates: 1 }, 15_091],
    ['one slot, one crash', { ...ONE_SLOT, crashes: 1 }, 34_026],
    ['one proposer that crashes and restarts', COMES_BACK, 1_155],
    ['a stop that removes a replica', { ...STOP, proposers: 1 }, 233],
    ['a stop that adds a replica', { ...STOP, ...FOUR, proposers: 1 }, 29_364],
    ['a read, and two proposers', { ...ONE_SLOT, reader: 3 }, 29_727],
    ['a read at a member without a vote', { ...READ, nonVoting: [3] }, 7_581],
    ['a read at a replica that a stop removes', { ...STOP, proposers: 1, reader: 3 }, 2_517],
    ['a read at a replica that a stop keeps', { ...STOP, proposers: 1, reader: 2 }, 2_771],
    [
      'shared votes, and two replicas that both propose',
      { ...CALM, replicas: 2, reader: 2 },
      3_239,
    ],
    ['two proposers, where one vote chooses', { ...ONE_SLOT, phase2: 1 }, 252],
    ['two proposers, where one promise elects', { ...ONE_SLOT, phase2: 3 }, 3_445],
    ['a read, where one vote chooses', { ...READ, phase2: 1 }, 119],
    ['a read, where only all votes choose', { ...READ, phase2: 3 }, 27_645],
    ['four slots, one proposer', { ...CALM, slots: 4, proposers: 1 }, 236],
  ])('%s', (_, scope, states) => {
    expect(outcomeOf(scope)).toEqual({ violation: undefined, isClean: true, states });
  });

  test('nothing is reached if no replica campaigns', () => {
    const report = explore(new CoreSystem({ ...ONE_SLOT, campaigns: 0 }));
    expect(report).toMatchObject({ verdict: 'complete', states: 1 });
    expect(isClean(report)).toBe(false);
  });
});

describe('where leader and follower are not a quorum', () => {
  test.each([
    ['five voters, a write and a read', FIVE, 48_764],
    ['a quorum of all three, and a crash', { ...ALL_VOTES, crashes: 1 }, 4_308],
    ['a learner without a vote, and a crash', SLOW_LEADER, 9_332],
    ['a reader without a vote, and a rival', READ_AND_RIVAL, 4_248],
    ['a reader that a stop removes', READ_AND_STOP, 758],
  ])('%s', (_, scope, states) => {
    expect(outcomeOf(scope)).toEqual({ violation: undefined, isClean: true, states });
  });
});

describe('a prepared state', () => {
  test.each(Object.entries(PREPARED_STATES))('%s leads to no violation', (_, scope) => {
    expect(outcomeOf(scope)).toMatchObject({ violation: undefined, isClean: true });
  });

  test('must be one that the core can reach', () => {
    const scope = { ...PREPARED_STATES['shared-vote'], prepared: ['replica 2 proposes'] };
    expect(() => outcomeOf(scope)).toThrow('cannot take the prepared step "replica 2 proposes"');
  });
});

describe('read leases', () => {
  test.each([
    ['two holders that learn from votes and return their leases', TWO_HOLDERS, 7_258],
    ['a crash of the leader, the holder or a learner', LEASE_AND_CRASH, 1_120],
    ['a stop that removes the holder', LEASE_AND_STOP, 1_197],
    ['a rival that the holder does not hear', LEASE_AND_RIVAL, 357],
    ['a holder that leads, and a rival', HOLDER_LEADS, 3_436],
    [
      'a holder that leads and is a quorum alone',
      { ...HOLDER_LEADS, phase2: 1, proposers: 1, commands: true },
      669,
    ],
    ['three holders, and a rival', ALL_HOLD, 18_059],
    ['a lease that ends and is renewed', RENEWAL, 21_683],
    ['a holder that returns its lease, restarts and gets another', RESTART, 115_623],
  ])('%s', (_, scope, states) => {
    expect(outcomeOf(scope)).toEqual({ violation: undefined, isClean: true, states });
  });
});

/**
 * Says for every part of a core's state whether it is part of a machine's name, never changes here,
 * or has no influence without ticks and `applied`. A part that is added to the core does not
 * compile here until it is classified.
 */
type Treatment = 'named' | 'constant' | 'decides nothing';
type Treatments<State> = Readonly<Record<keyof State, Treatment>>;

const CORE: Treatments<CoreState> = {
  self: 'named',
  membership: 'named',
  epochFrom: 'named',
  // A core that has ended is never visible, because its successor replaces it in the same step.
  ended: 'constant',
  limits: 'constant',
  acceptor: 'named',
  learner: 'named',
  election: 'named',
  // `leaseReads` is off here.
  grantedLeaderLease: 'decides nothing',
  memberLease: 'named',
  catchUp: 'named',
  reads: 'named',
  tally: 'named',
  incarnation: 'constant',
  isNamed: 'constant',
  isSuspect: 'constant',
  diskStalled: 'constant',
  writingMs: 'constant',
  extraTicks: 'constant',
  role: 'named',
  writes: 'named',
  firstNonce: 'named',
  nextNonce: 'decides nothing',
  stampMs: 'constant',
  stampBallot: 'decides nothing',
  leadingSince: 'decides nothing',
};
const ACCEPTOR: Treatments<AcceptorState> = {
  promised: 'named',
  promisedWrite: 'named',
  accepted: 'named',
  // Derived from `accepted`.
  openBytes: 'named',
  highestSlot: 'named',
  floor: 'constant',
};
const LEARNER: Treatments<LearnerState> = {
  chosenUpTo: 'named',
  appliedUpTo: 'constant',
  announced: 'named',
};
const CATCH_UP: Treatments<CoreState['catchUp']> = {
  peersChosenUpTo: 'named',
  behindTicks: 'constant',
  fetching: 'named',
  floors: 'constant',
  failed: 'named',
  failedSnapshots: 'constant',
  // Only ticks read it.
  slowPeer: 'decides nothing',
  isPausing: 'named',
  isLeaderSending: 'constant',
};
const ELECTION: Treatments<ElectionState> = {
  heard: 'named',
  leader: 'named',
  // Only with lease holders, like `beats`.
  beat: 'named',
  ticksSinceLeader: 'decides nothing',
  isLeaderGone: 'decides nothing',
  timeoutTicks: 'decides nothing',
  highestRound: 'named',
  failedCampaigns: 'decides nothing',
  random: 'decides nothing',
};
const CANDIDATE: Treatments<Candidate> = {
  name: 'named',
  ballot: 'named',
  from: 'named',
  succeeds: 'constant',
  reports: 'named',
  ticks: 'constant',
  progress: 'decides nothing',
};
const LEADER: Treatments<Leader> = {
  name: 'named',
  ballot: 'named',
  nextSlot: 'named',
  inFlight: 'named',
  firstOwnSlot: 'named',
  // The stop is in flight, so its slot is already part of the name.
  stop: 'named',
  // Only the input `announce` reads it.
  announcedUpTo: 'decides nothing',
  sharedUpTo: 'named',
  ticksSinceHeard: 'decides nothing',
  unlinked: 'constant',
  beats: 'named',
  heartbeatIn: 'constant',
  reads: 'named',
  leaderLease: 'constant',
  holders: 'named',
  transfer: 'constant',
  recentVotes: 'decides nothing',
};
const IN_FLIGHT: Treatments<InFlight> = {
  command: 'named',
  votes: 'named',
  // The scope's learners for a slot above `firstOwnSlot`, and otherwise none.
  awaitedBy: 'named',
  chosen: 'named',
  wasRepeated: 'constant',
  ticks: 'decides nothing',
};
const FOLLOWER_READS: Treatments<CoreState['reads']> = {
  quorumRead: 'named',
  known: 'decides nothing',
};
const LEADER_READS: Treatments<Leader['reads']> = {
  round: 'named',
  queue: 'named',
  quickest: 'named',
};
const TALLY: Treatments<Tally> = {
  ballot: 'named',
  leaderUpTo: 'named',
  votes: 'named',
  holders: 'named',
};
const HELD: Treatments<MemberLease> = {
  ballot: 'named',
  untilMs: 'named',
  upTo: 'named',
  hasStop: 'named',
  // It precedes all requests of this process, and those of earlier ones seem to be in the future.
  voidUpToMs: 'decides nothing',
  isReturned: 'named',
};
const HOLDER: Treatments<MemberLeaseHolder> = {
  forMs: 'constant',
  inheritedUntilMs: 'named',
  requests: 'named',
  votedUpTo: 'named',
  excusedUpTo: 'constant',
  timed: 'constant',
  pauseMs: 'constant',
  pausedUntilMs: 'constant',
};
const BEATS: Treatments<Beats> = {
  sent: 'named',
  sentAtMs: 'named',
  // Only the age of local reads depends on it.
  bounds: 'decides nothing',
  answers: 'named',
};

test('every part of the core is in the name or has no influence here', () => {
  const { core } = newMachine(1, TWO_HOLDERS, false);
  expect(Object.keys(CORE).toSorted()).toEqual(Object.keys(core).toSorted());
  expect(Object.keys(ACCEPTOR).toSorted()).toEqual(Object.keys(core.acceptor).toSorted());
  expect(Object.keys(LEARNER).toSorted()).toEqual(Object.keys(core.learner).toSorted());
  expect(Object.keys(ELECTION).toSorted()).toEqual(Object.keys(core.election).toSorted());
  expect(Object.keys(TALLY).toSorted()).toEqual(Object.keys(core.tally).toSorted());
  expect(Object.keys(HELD).toSorted()).toEqual(Object.keys(core.memberLease).toSorted());
  step(core, 0, { type: 'campaign' });
  expect(Object.keys(CANDIDATE).toSorted()).toEqual(Object.keys(core.role).toSorted());
  const promise = { epoch: 1, ballot: core.acceptor.promised, chosenUpTo: 0, part: 0, parts: 1 };
  for (const from of [1, 2]) {
    const message = { type: 'promise', ...promise, accepted: [] } as const;
    step(core, 0, { type: 'message', from, message });
  }
  expect(Object.keys(LEADER).toSorted()).toEqual(Object.keys(core.role).toSorted());
  const leader = core.role.name === 'leader' ? core.role : undefined;
  expect(Object.keys(IN_FLIGHT).toSorted()).toEqual(
    Object.keys(leader?.inFlight.get(1) ?? {}).toSorted(),
  );
  expect(Object.keys(HOLDER).toSorted()).toEqual(
    Object.keys(leader?.holders.get(2) ?? {}).toSorted(),
  );
  expect(Object.keys(CATCH_UP).toSorted()).toEqual(Object.keys(core.catchUp).toSorted());
  expect(Object.keys(FOLLOWER_READS).toSorted()).toEqual(Object.keys(core.reads).toSorted());
  expect(Object.keys(LEADER_READS).toSorted()).toEqual(Object.keys(leader?.reads ?? {}).toSorted());
  expect(Object.keys(BEATS).toSorted()).toEqual(Object.keys(leader?.beats ?? {}).toSorted());
});
