/**
 * Wire format of a membership change forwarded to the leader, and of the leader's response. Strings
 * in the response are only shown to the operator, so only their length is checked.
 */
import { z } from 'zod';
import { NOTICE } from '../../notices/notice-schema.ts';
import { MAX_MEMBERS } from '../../paxos/membership.ts';
import { MAX_MEMBERSHIP_REQUEST_MS, MAX_REASON_CHARS, MAX_WARNINGS } from '../limits.ts';
import {
  MEMBERSHIP_NOT_DONE,
  type MembershipOutcome,
  type MembershipRequest,
} from '../membership-request.ts';
import { MEMBERSHIP_PATH } from '../routes.ts';
import { type RequestKind, requestParser, responseParser } from './request-kind.ts';
import {
  ADDRESS,
  HEX_128,
  integerIn,
  LEVEL,
  listOf,
  POSITIVE,
  QUORUMS,
  REASON,
  REPLICA_ID,
  variant,
} from './value-schemas.ts';

const TYPE = 'order';

const REQUEST = z.strictObject({
  order: z.discriminatedUnion('type', [
    variant('add', { id: REPLICA_ID, address: ADDRESS, role: z.enum(['joining', 'nonVoting']) }),
    variant('remove', { id: REPLICA_ID }),
    variant('promote', { id: REPLICA_ID }),
    variant('replace', { id: REPLICA_ID, by: REPLICA_ID, address: ADDRESS }),
    variant('readmit', { id: REPLICA_ID, from: HEX_128, to: HEX_128 }),
    variant('move', { id: REPLICA_ID, address: ADDRESS }),
    variant('readLease', { id: REPLICA_ID, readLeaseMs: integerIn(0) }),
    variant('priority', { id: REPLICA_ID, priority: integerIn(0) }),
    variant('level', { level: LEVEL }),
    variant('quorums', { quorums: QUORUMS }),
  ]),
  dryRun: z.boolean(),
  remainingMs: integerIn(0, MAX_MEMBERSHIP_REQUEST_MS),
});

const IDS = listOf(REPLICA_ID, MAX_MEMBERS);
const QUORUM_REPORT = z.strictObject({
  voters: IDS,
  nonVoting: IDS,
  quorums: QUORUMS,
  reachable: IDS,
  tolerates: integerIn(0, MAX_MEMBERS),
});
const REPORT = z.strictObject({
  epoch: POSITIVE,
  before: QUORUM_REPORT,
  after: QUORUM_REPORT,
  warnings: listOf(REASON, MAX_WARNINGS),
  warningCodes: listOf(NOTICE, MAX_WARNINGS),
});
const OUTCOME = z.discriminatedUnion('type', [
  variant('planned', { report: REPORT }),
  variant('changed', { report: REPORT }),
  variant('refused', { reason: REASON, reasonCode: NOTICE }),
  variant('notApplied', { reason: z.enum(MEMBERSHIP_NOT_DONE) }),
  variant('unknown', { reason: z.enum(['deadline', 'steppedDown']) }),
]);

export const MEMBERSHIP: RequestKind<MembershipRequest, MembershipOutcome> = {
  path: MEMBERSHIP_PATH,
  type: TYPE,
  encodeRequest: (nonce, { order, dryRun, remainingMs }) =>
    JSON.stringify({ type: TYPE, nonce, order, dryRun, remainingMs: Math.floor(remainingMs) }),
  parseRequest: requestParser(TYPE, REQUEST),
  encodeResponse: (nonce, outcome) =>
    JSON.stringify({ type: TYPE, nonce, outcome: withShortStrings(outcome) }),
  parseResponse: responseParser(
    variant(TYPE, { outcome: OUTCOME }).transform(({ outcome }) => outcome),
  ),
};

function withShortStrings(outcome: MembershipOutcome): MembershipOutcome {
  if (outcome.type === 'refused') return { ...outcome, reason: shortened(outcome.reason) };
  if (!('report' in outcome)) return outcome;
  const { report } = outcome;
  return { ...outcome, report: { ...report, warnings: report.warnings.map(shortened) } };
}

function shortened(words: string): string {
  return words.slice(0, MAX_REASON_CHARS);
}
