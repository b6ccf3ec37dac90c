/** The ghost's rules for campaigns and leaders. Each is broken once and kept once. */
import { describe, expect, test } from 'vitest';
import { DEFAULT_CORE_LIMITS } from '../../../../../src/paxos/core-limits.ts';
import {
  type CoreState,
  type Leader,
  NOTHING_RECOVERED,
} from '../../../../../src/paxos/core-state.ts';
import { startCore } from '../../../../../src/paxos/core.ts';
import { noBeats } from '../../../../../src/paxos/leadership/state.ts';
import { majorities } from '../../../../../src/paxos/membership.ts';
import type { PromiseMessage } from '../../../../../src/paxos/messages.ts';
import { Campaigns } from '../../ghost/campaigns.ts';
import { Proposals } from '../../ghost/proposals.ts';
import { Voters } from '../../ghost/ranks.ts';
import {
  ballotOf,
  choose,
  FIRST,
  membershipOf,
  noopOf,
  promiseOf,
  proposalOf,
  THREE,
  violated,
} from './forbidden.ts';

const SECOND = ballotOf(2, 2);
const X = noopOf(1);
const Y = noopOf(2, 2);

/** A leader in this ballot, with these commands in flight. */
function leaderOf(ballot = FIRST, inFlight: Leader['inFlight'] = new Map()): Leader {
  return {
    name: 'leader',
    ballot,
    nextSlot: inFlight.size + 1,
    inFlight,
    firstOwnSlot: inFlight.size + 1,
    stop: undefined,
    announcedUpTo: 0,
    sharedUpTo: 0,
    ticksSinceHeard: new Map(),
    unlinked: new Set(),
    beats: noBeats(),
    heartbeatIn: 0,
    reads: { round: undefined, queue: [], quickest: undefined },
    leaderLease: undefined,
    holders: new Map(),
    transfer: undefined,
    recentVotes: new Map(),
  };
}

function learnerOf(): CoreState['learner'] {
  return startCore({
    self: 1,
    membership: membershipOf(3),
    limits: DEFAULT_CORE_LIMITS,
    recovered: NOTHING_RECOVERED,
    seed: 1,
    firstNonce: 1,
    nowMs: 0,
  }).core.learner;
}

/** A campaign that has received the complete promises of these replicas. */
function campaigned(
  proposals: Proposals,
  ballot = FIRST,
  ...promises: PromiseMessage[]
): Campaigns {
  const campaigns = new Campaigns(proposals);
  campaigns.booted(ballot.leader);
  campaigns.started(ballot.leader, ballot);
  for (const [index, promise] of promises.entries()) campaigns.promised(index + 1, promise);
  return campaigns;
}

const leads = (campaigns: Campaigns) =>
  violated(() => campaigns.won(learnerOf(), leaderOf(), THREE));

describe('a campaign', () => {
  test('I2: a ballot is not used by another replica, or by the next life once others know it', () => {
    const campaigns = new Campaigns(new Proposals());
    campaigns.booted(1);
    campaigns.booted(2);
    campaigns.started(1, FIRST);
    campaigns.booted(1);
    expect(violated(() => campaigns.started(1, FIRST))).toBeUndefined();
    expect(violated(() => campaigns.sentPrepare(1, FIRST))).toBeUndefined();
    expect(violated(() => campaigns.sentPrepare(2, FIRST))).toBe('I2');
    campaigns.booted(1);
    expect(violated(() => campaigns.sentPrepare(1, FIRST))).toBe('I2');
    expect(violated(() => campaigns.started(1, FIRST))).toBe('I2');
  });

  test('I9: a quorum consists of different voters with complete promises', () => {
    const proposals = new Proposals();
    const part = promiseOf(FIRST, { parts: 2 });
    expect(leads(campaigned(proposals, FIRST, promiseOf()))).toBe('I9');
    expect(leads(campaigned(proposals, FIRST, promiseOf(), part))).toBe('I9');
    const twice = campaigned(proposals, FIRST, promiseOf());
    twice.promised(1, promiseOf());
    twice.promised(4, promiseOf());
    expect(leads(twice)).toBe('I9');
    expect(leads(campaigned(proposals, FIRST, promiseOf(), promiseOf()))).toBeUndefined();
  });

  test('I9: quorums must intersect', () => {
    const { quorums: _, ...membership } = membershipOf(4);
    const votersOf = (phase1: number, phase2: number) =>
      violated(() => void new Voters({ ...membership, quorums: { phase1, phase2 } }));
    expect(votersOf(2, 3)).toBeUndefined();
    expect(votersOf(2, 2)).toBe('I9');
    expect(majorities(4)).toEqual({ phase1: 3, phase2: 3 });
  });

  test('I10: a leader must hold everything that is chosen', () => {
    const proposals = new Proposals();
    choose(proposals, proposalOf(1, FIRST, X));
    const told = promiseOf(SECOND, { accepted: [proposalOf(1, FIRST, X)] });
    const leads = (role: Leader) =>
      violated(() => campaigned(proposals, SECOND, told, told).won(learnerOf(), role, THREE));
    const entry = {
      votes: new Set<number>(),
      chosen: false,
      awaitedBy: [],
      wasRepeated: false,
      ticks: 0,
    };
    expect(leads(leaderOf(SECOND))).toBe('I10');
    expect(leads(leaderOf(SECOND, new Map([[1, { ...entry, command: Y }]])))).toBe('I10');
    expect(leads(leaderOf(SECOND, new Map([[1, { ...entry, command: X }]])))).toBeUndefined();
  });

  test('I17: a ballot has only one leader', () => {
    const campaigns = campaigned(new Proposals(), FIRST, promiseOf(), promiseOf());
    campaigns.won(learnerOf(), leaderOf(), THREE);
    expect(violated(() => campaigns.won(learnerOf(), leaderOf(), THREE))).toBe('I17');
  });

  test('I8: a leader proposes what its quorum reported', () => {
    const third = ballotOf(3, 3);
    const higher = promiseOf(third, { accepted: [proposalOf(1, SECOND, Y)] });
    const lower = promiseOf(third, { accepted: [proposalOf(1, FIRST, X)], chosenUpTo: 0 });
    const campaigns = campaigned(new Proposals(), third, lower, higher);
    expect(violated(() => campaigns.proposed(1, third, Y))).toBe('I8');
    campaigns.won(learnerOf(), leaderOf(third), THREE);
    expect(violated(() => campaigns.proposed(1, third, X))).toBe('I8');
    expect(violated(() => campaigns.proposed(1, third, Y))).toBeUndefined();
    expect(violated(() => campaigns.proposed(2, third, X))).toBeUndefined();
  });

  test('I8: a leader proposes nothing in slots that its quorum knows as chosen', () => {
    const campaigns = campaigned(
      new Proposals(),
      SECOND,
      promiseOf(SECOND, { chosenUpTo: 4 }),
      promiseOf(SECOND),
    );
    campaigns.won(learnerOf(), leaderOf(SECOND), THREE);
    expect(violated(() => campaigns.proposed(4, SECOND, Y))).toBe('I8');
    expect(violated(() => campaigns.proposed(5, SECOND, Y))).toBeUndefined();
  });

  test('I8: if a replica answers twice, its first report counts', () => {
    const accepted = [proposalOf(1, FIRST, X)];
    const campaigns = campaigned(
      new Proposals(),
      SECOND,
      promiseOf(SECOND, { accepted }),
      promiseOf(SECOND),
    );
    campaigns.promised(1, promiseOf(SECOND, { chosenUpTo: 1 }));
    campaigns.won(learnerOf(), leaderOf(SECOND), THREE);
    expect(violated(() => campaigns.proposed(1, SECOND, Y))).toBe('I8');
    expect(violated(() => campaigns.proposed(1, SECOND, X))).toBeUndefined();
  });
});
