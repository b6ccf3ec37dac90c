/**
 * Generates each kind of request with a response that fits it. A report is left out: its type is
 * inferred from its only decoder, and `JSON.stringify` encodes it whole.
 */
import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import type { Notice } from '../../../src/notices/notice.ts';
import type { EpochProposal } from '../../../src/paxos/command.ts';
import type { Address } from '../../../src/paxos/membership.ts';
import { MAX_MEMBERSHIP_REQUEST_MS, MAX_SNAPSHOT_BYTES } from '../../../src/transport/limits.ts';
import {
  type ChangeReport,
  MEMBERSHIP_NOT_DONE,
  type MembershipOutcome,
  type MembershipRequest,
  type Probed,
  type QuorumReport,
  type RequestedChange,
} from '../../../src/transport/membership-request.ts';
import type { EtcdUrl } from '../../../src/transport/messages/probe-messages.ts';
import type {
  ChosenRequest,
  ChosenResponse,
  SnapshotRequest,
  SnapshotResponse,
} from '../../../src/transport/network.ts';
import { fields, optional, variants } from '../../support/complete-arbitraries.ts';
import * as any from './any-value.ts';

const { ballot, between, command, count, few, hex128, id, positive, quorums, text, url } = any;
const notice = fields<Notice>({ code: text, text, values: fc.constant({ id: 1 }) });
const maxBytes = between(1, MAX_SNAPSHOT_BYTES);
const above = (least: number) => between(least + 1, Number.MAX_SAFE_INTEGER);

export const chosen = fields<ChosenRequest>({ epoch: positive, from: positive, maxBytes }).chain(
  (request) => {
    const { epoch, from } = request;
    const proposal = fields<EpochProposal>({
      epoch: fc.constant(epoch),
      slot: fc.constant(from),
      ballot,
      command: command.map((one) => any.inEpoch(epoch, one)),
    });
    const proposals = few(proposal).map((all) =>
      all.map((one, at) => ({ ...one, slot: from + at })),
    );
    const response = variants<ChosenResponse>({
      chosenSlots: { chosenUpTo: above(from + 1), proposals, lineage: optional(any.lineage) },
      trimmed: { floor: above(from - 1) },
    });
    return fc.tuple(fc.constant(request), response);
  },
);

export const snapshot = fields<Omit<SnapshotRequest, 'allocate'>>({
  epoch: positive,
  above: positive,
  id: any.hex128OrEmpty,
  index: positive,
  after: fc.uint8Array({ minLength: 1 }).map((key) => Buffer.from(key)),
  maxBytes,
}).chain((drawn) => {
  const request = drawn.id === '' ? { ...drawn, index: 0, after: Buffer.of() } : drawn;
  const response = variants<SnapshotResponse>({
    snapshotChunk: {
      id: request.id === '' ? hex128 : fc.constant(request.id),
      slot: above(request.above),
      index: fc.constant(request.index),
      records: any.bytes,
      digest: fc.oneof(any.hex(16), any.hex(64)),
      totals: optional(fields({ records: positive, bytes: positive })),
      expectedBytes: optional(count),
    },
    snapshotGone: {},
    snapshotBehind: { appliedUpTo: between(0, request.above) },
  });
  return fc.tuple(fc.constant(request), response);
});

const address = fields<Address>({ peerUrl: url, clientUrl: url });
const ids = few(id);
const voters = fields<QuorumReport>({
  voters: ids,
  nonVoting: ids,
  quorums,
  reachable: ids,
  tolerates: between(0, 9),
});
const report = fields<ChangeReport>({
  epoch: positive,
  before: voters,
  after: voters,
  warnings: few(text),
  warningCodes: few(notice),
});

export const membership = fc.tuple(
  fields<MembershipRequest>({
    order: variants<RequestedChange>({
      add: { id, address, role: fc.constantFrom('joining', 'nonVoting') },
      remove: { id },
      promote: { id },
      replace: { id, by: id, address },
      readmit: { id, from: hex128, to: hex128 },
      move: { id, address },
      quorums: { quorums },
      readLease: { id, readLeaseMs: count },
      priority: { id, priority: count },
      level: { level: any.level },
    }),
    dryRun: any.flag,
    remainingMs: between(0, MAX_MEMBERSHIP_REQUEST_MS),
  }),
  variants<MembershipOutcome>({
    planned: { report },
    changed: { report },
    refused: { reason: text, reasonCode: notice },
    notApplied: { reason: fc.constantFrom(...MEMBERSHIP_NOT_DONE) },
    // `leaderLost` stands for a response that never came.
    unknown: { reason: fc.constantFrom('deadline', 'steppedDown') },
  }),
);

const question = <T>(response: fc.Arbitrary<T>) => fc.tuple(fc.constant(undefined), response);

export const probe = question(
  fields<Probed>({
    incarnation: hex128,
    version: text,
    clusterId: any.hex128OrEmpty,
    disk: any.capacity,
    wallMs: count,
  }),
);
export const etcdUrl = question(
  fields<EtcdUrl>({
    url: fc.option(url),
    others: optional(few(fields({ id, clientUrl: url, url: fc.option(url) }))),
  }),
);
