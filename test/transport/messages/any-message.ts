/** Generates every message of a stream, and every header of a frame. */
import * as fc from 'fast-check';
import { notice } from '../../../src/notices/notice.ts';
import { isHigher } from '../../../src/paxos/ballot.ts';
import type { Proposal } from '../../../src/paxos/command.ts';
import { MAX_MEMBERS } from '../../../src/paxos/membership.ts';
import { MAX_PARTS, MAX_REMAINING_MS } from '../../../src/transport/limits.ts';
import type { StreamMessage } from '../../../src/transport/messages/messages.ts';
import type { FrameHeader } from '../../../src/transport/signed-frame.ts';
import type { WriteTrace } from '../../../src/transport/write-trace.ts';
import { fields, optional, variants } from '../../support/complete-arbitraries.ts';
import { outcome } from './any-outcome.ts';
import * as any from './any-value.ts';

const { ballot, capacity, command, count, few, flag, hex128, id, positive, present, promised } =
  any;
const [epoch, slot, chosenUpTo, nonce] = [positive, positive, count, count];
const ids = optional(fc.oneof(few(id), fc.array(id, { maxLength: MAX_MEMBERS, size: 'max' })));
const part = any.between(0, MAX_PARTS - 1);

export const header = fields<FrameHeader>({
  cluster: any.hex128OrEmpty,
  from: id,
  fromIncarnation: hex128,
  to: id,
  toIncarnation: any.hex128OrEmpty,
  knownWrites: fields({
    sequence: count,
    witnessed: count,
    history: optional(fields({ lineage: any.lineage, hasMajority: flag })),
  }),
  once: optional(any.hex(60)),
});

/** The follower adds `forwarded` after the trace has arrived. */
const trace = fields<Omit<WriteTrace, 'forwarded'>>({
  slot,
  epoch,
  ballot,
  commands: positive,
  proposedUs: count,
  sync: optional(fields({ startedUs: count, durableUs: count })),
  accepted: few(fields({ id, atUs: count, heldUs: optional(count) })),
  chosenUs: optional(count),
  appliedUs: optional(count),
});

type Of<Type> = Extract<StreamMessage, { type: Type }>;

export const accept = variants<Of<'accept'>>({
  accept: { epoch, ballot, slot, command, chosenUpTo, learners: ids, holders: ids },
}).map((one) => ({ ...one, command: any.inEpoch(one.epoch, one.command) }));

export const promise = variants<Of<'promise'>>({
  promise: {
    epoch,
    ballot,
    chosenUpTo,
    part,
    parts: any.between(1, MAX_PARTS),
    accepted: few(fields<Proposal>({ slot, ballot, command })),
  },
}).map((one) => ({
  ...one,
  part: one.part % one.parts,
  accepted: one.accepted
    .filter((proposal) => !isHigher(proposal.ballot, one.ballot))
    .toSorted((a, b) => a.slot - b.slot)
    .map((it, at) => ({ ...it, slot: it.slot + at, command: any.inEpoch(one.epoch, it.command) })),
}));

export const forward = variants<Of<'forward'>>({
  forward: {
    id: hex128,
    ballot,
    epoch,
    command: any.bytes,
    remainingMs: any.between(0, MAX_REMAINING_MS),
    trace: present,
    applies: present,
  },
});

export const forwarded = variants<Of<'forwarded'>>({
  forwarded: {
    id: hex128,
    outcome,
    stamp: optional(fields({ epoch, ballot })),
    trace: optional(trace),
  },
});

/** The messages that have no encoder of their own. */
export const other = variants<
  Exclude<StreamMessage, Of<'accept' | 'promise' | 'forward' | 'forwarded'>>
>({
  checkCampaign: { epoch, ballot },
  campaignChecked: { epoch, ballot, granted: flag, promised },
  prepare: { epoch, ballot, from: slot, succeeds: optional(promised), part: optional(part) },
  accepted: { epoch, ballot, slot },
  rejected: { epoch, ballot, promised },
  announce: { epoch, ballot, chosenUpTo },
  heartbeat: {
    epoch,
    ballot,
    beat: positive,
    chosenUpTo,
    sentAtMs: optional(count),
    fresh: optional(fields({ nonce, ageMs: count })),
    timeMs: optional(count),
    grant: optional(fields({ nonce, upTo: slot })),
    restMs: optional(fc.integer({ min: 1, max: 1_000 })),
  },
  heard: {
    epoch,
    ballot,
    beat: positive,
    nonce,
    lease: optional(fields({ sentAtMs: count, forMs: positive })),
    wantsLease: present,
  },
  confirmLeader: { epoch, ballot, nonce },
  leaderConfirmed: { epoch, ballot, nonce },
  readIndex: { epoch, nonce, promised: optional(promised) },
  readIndexed: {
    epoch,
    ballot: promised,
    nonce,
    readIndex: optional(count),
    chosenUpTo: optional(count),
  },
  confirmRead: { epoch, ballot, nonce },
  readConfirmed: {
    epoch,
    ballot,
    nonce,
    bound: optional(fields({ readIndex: count, chosenUpTo })),
  },
  leaseReturned: { epoch, firstNonce: nonce, lastNonce: nonce },
  handOver: { epoch, ballot, to: id },
  takeOver: { epoch, ballot, chosenUpTo, proposedUpTo: optional(count) },
  status: {
    epoch,
    promised,
    chosenUpTo,
    appliedUpTo: count,
    stateHash: fc.oneof(any.hex(16), hex128),
    revision: count,
    version: any.text,
    floor: count,
    suspect: flag,
    disk: capacity,
    memory: optional(capacity),
    responseMemory: optional(capacity),
    slowDiskMs: optional(positive),
    subscribed: present,
    watched: present,
    roundTripMs: optional(count),
    holdsLease: present,
    known: few(fields({ id, incarnation: hex128, sequence: count })),
  },
  epochEnded: { epoch, slot },
  trace: { ballot, slot },
  traced: { ballot, slot, heldUs: count },
  wake: { forMs: fc.integer({ min: 0, max: 10_000 }) },
  hello: {},
  introduce: { incarnation: hex128, to: optional(hex128) },
  genesis: { membership: any.membership },
  genesisStored: { clusterId: hex128 },
  genesisRefused: {
    clusterId: hex128,
    reason: any.text,
    reasonCode: optional(fc.constant(notice('stranger', { replica: 4 }))),
  },
});
