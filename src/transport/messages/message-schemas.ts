/** The zod schemas of all messages on a stream, except the five that message-decoder.ts checks. */
import { z } from 'zod';
import { NOTICE } from '../../notices/notice-schema.ts';
import { compareBallots } from '../../paxos/ballot.ts';
import { MAX_MEMBERS } from '../../paxos/membership.ts';
import type { PromiseMessage } from '../../paxos/messages.ts';
import { MAX_PARTS, MAX_PROPOSALS, MAX_REMAINING_MS } from '../limits.ts';
import { BALLOT, belongsTo, PROPOSAL, USED_BALLOT } from './proposal-json.ts';
import {
  COUNT,
  CAPACITY_LEVEL,
  HEX_128,
  integerIn,
  listOf,
  MEMBERSHIP_RECORD,
  POSITIVE,
  REASON,
  REPLICA_ID,
  variant,
  VERSION,
} from './value-schemas.ts';

const IN_BALLOT = { epoch: POSITIVE, ballot: USED_BALLOT };
const PART = integerIn(0, MAX_PARTS - 1);
const KNOWN_LOG = z.strictObject({ id: REPLICA_ID, incarnation: HEX_128, sequence: COUNT });

export const MESSAGE = z.discriminatedUnion('type', [
  variant('checkCampaign', IN_BALLOT),
  variant('campaignChecked', { ...IN_BALLOT, granted: z.boolean(), promised: BALLOT }),
  variant('prepare', {
    ...IN_BALLOT,
    from: POSITIVE,
    succeeds: BALLOT.exactOptional(),
    part: PART.exactOptional(),
  }),
  variant('promise', {
    ...IN_BALLOT,
    chosenUpTo: COUNT,
    part: PART,
    parts: integerIn(1, MAX_PARTS),
    accepted: listOf(PROPOSAL, MAX_PROPOSALS),
  }).refine(isConsistent),
  variant('rejected', { ...IN_BALLOT, promised: BALLOT }),
  variant('heard', {
    ...IN_BALLOT,
    beat: POSITIVE,
    nonce: COUNT,
    lease: z.strictObject({ sentAtMs: COUNT, forMs: POSITIVE }).exactOptional(),
    wantsLease: z.literal(true).exactOptional(),
  }),
  variant('announce', { ...IN_BALLOT, chosenUpTo: COUNT }),
  variant('confirmLeader', { ...IN_BALLOT, nonce: COUNT }),
  variant('leaderConfirmed', { ...IN_BALLOT, nonce: COUNT }),
  variant('readIndex', { epoch: POSITIVE, nonce: COUNT, promised: BALLOT.exactOptional() }),
  variant('readIndexed', {
    epoch: POSITIVE,
    ballot: BALLOT,
    nonce: COUNT,
    readIndex: COUNT.exactOptional(),
    chosenUpTo: COUNT.exactOptional(),
  }),
  variant('confirmRead', { ...IN_BALLOT, nonce: COUNT }),
  variant('readConfirmed', {
    ...IN_BALLOT,
    nonce: COUNT,
    bound: z.strictObject({ readIndex: COUNT, chosenUpTo: COUNT }).exactOptional(),
  }),
  variant('leaseReturned', { epoch: POSITIVE, firstNonce: COUNT, lastNonce: COUNT }),
  variant('handOver', { ...IN_BALLOT, to: REPLICA_ID }),
  variant('takeOver', { ...IN_BALLOT, chosenUpTo: COUNT, proposedUpTo: COUNT.optional() }),
  variant('status', {
    epoch: POSITIVE,
    promised: BALLOT,
    chosenUpTo: COUNT,
    appliedUpTo: COUNT,
    stateHash: z.string().regex(/^([0-9a-f]{16}){1,2}$/),
    revision: COUNT,
    floor: COUNT,
    version: VERSION,
    suspect: z.boolean(),
    disk: CAPACITY_LEVEL,
    memory: CAPACITY_LEVEL.exactOptional(),
    responseMemory: CAPACITY_LEVEL.exactOptional(),
    slowDiskMs: POSITIVE.exactOptional(),
    subscribed: z.literal(true).exactOptional(),
    watched: z.literal(true).exactOptional(),
    roundTripMs: COUNT.exactOptional(),
    holdsLease: z.literal(true).exactOptional(),
    known: listOf(KNOWN_LOG, MAX_MEMBERS),
  }),
  variant('epochEnded', { epoch: POSITIVE, slot: POSITIVE }),
  variant('trace', { ballot: USED_BALLOT, slot: POSITIVE }),
  variant('traced', { ballot: USED_BALLOT, slot: POSITIVE, heldUs: COUNT }),
  variant('wake', { forMs: COUNT.max(MAX_REMAINING_MS) }),
  variant('hello', {}),
  variant('introduce', { incarnation: HEX_128, to: HEX_128.exactOptional() }),
  variant('genesis', { membership: MEMBERSHIP_RECORD }),
  variant('genesisStored', { clusterId: HEX_128 }),
  variant('genesisRefused', {
    clusterId: HEX_128,
    reason: REASON,
    reasonCode: NOTICE.exactOptional(),
  }),
]);

/** Checks a promise: slots strictly ascend, and no accepted ballot exceeds the promised one. */
function isConsistent({ accepted, ballot, epoch, part, parts }: PromiseMessage): boolean {
  return (
    part < parts &&
    accepted.every(
      (proposal, at) =>
        proposal.slot > (accepted[at - 1]?.slot ?? 0) &&
        compareBallots(proposal.ballot, ballot) <= 0 &&
        belongsTo(epoch, proposal.command),
    )
  );
}

const ACCEPTED_TRACE = z.strictObject({
  id: REPLICA_ID,
  atUs: COUNT,
  heldUs: COUNT.exactOptional(),
});

/** The write trace in a `forwarded` message, present if the client asked for one. */
export const WRITE_TRACE = z.strictObject({
  slot: POSITIVE,
  ...IN_BALLOT,
  commands: POSITIVE,
  proposedUs: COUNT,
  sync: z.strictObject({ startedUs: COUNT, durableUs: COUNT }).exactOptional(),
  accepted: listOf(ACCEPTED_TRACE, MAX_MEMBERS),
  chosenUs: COUNT.exactOptional(),
  appliedUs: COUNT.exactOptional(),
});
