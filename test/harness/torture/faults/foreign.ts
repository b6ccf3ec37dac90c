/**
 * Messages from another cluster, from an earlier incarnation, from a replica that is not a
 * member, and from past or future epochs. All are signed with the secret of the cluster, so the
 * replicas must refuse them because of their content.
 */
import type { KeyObject } from 'node:crypto';
import type { LinkMessage } from '../../../../src/dev/links/link.ts';
import { majorities } from '../../../../src/paxos/membership.ts';
import { type Envelope, macKey, signFrame } from '../../../../src/transport/signed-frame.ts';
import { encodeFetch } from '../../../../src/transport/messages/chosen-messages.ts';
import { CHOSEN_STREAM_PATH } from '../../../../src/transport/routes.ts';
import type { Fault, FaultContext } from '../fault.ts';
import {
  type Changes,
  epochOf,
  readFrame,
  signChanged,
  strangeIncarnation,
} from './forged-frames.ts';
import { endedByItselfSince, countEnds } from './unexpected-ends.ts';
import { sendOrder, type Membership, membershipOf, membershipsAt } from './membership-requests.ts';
import { posted, statusOfResponse } from './peer-request.ts';
import { expectRefusals, refusalsOf } from './refusals.ts';
import { idsOf } from './targets.ts';
import { becomeHealthy, expectAlone } from './recovery.ts';

const CAPTURE_MS = 1_000;
const REPLAY_MS = 3_000;
const MAX_CAPTURED = 2_000;
const MAX_FORGED = 200;
const EPOCHS_AHEAD = 1_000;
const NON_MEMBER = 60_000;
const FORBIDDEN = 403;

export const FOREIGN: Fault = {
  name: 'foreign',
  id: 'N11',
  title: 'Messages from another cluster, an old incarnation, a non-member, or another epoch',
  episode: sayForeignThings,
};

const FORGERIES: readonly (Changes & { readonly text: string })[] = [
  { text: 'another cluster', cluster: strangeIncarnation('c') },
  { text: 'no cluster', cluster: '' },
  { text: 'another incarnation of the sender', fromIncarnation: strangeIncarnation('a') },
  { text: 'another incarnation of the receiver', toIncarnation: strangeIncarnation('b') },
  { text: 'a sender that is not a member', from: NON_MEMBER },
];

async function sayForeignThings(context: FaultContext): Promise<void> {
  const { cluster } = context;
  const key = macKey(Buffer.from(cluster.secret));
  const before = await membershipOf(context);
  const endCounts = countEnds(cluster.members());
  const all = idsOf(cluster.members());
  const end = context.begin('captured, forged and late messages', all);
  const captured = await capture(context);
  await pull(context, key, captured);
  const ahead = (before?.epoch ?? 0) + EPOCHS_AHEAD;
  const forgeries = [...FORGERIES, { text: 'a future epoch', epoch: ahead }];
  const members = cluster.members();
  const refused = await refusalsOf(members);
  const forged = await put(context, forge(key, captured, forgeries));
  const refusals = { replicas: members, before: refused, least: Math.min(forged, 1) };
  await expectRefusals(context, 'foreign messages are counted as refused', refusals);
  expectAlone(context, 'foreign messages change no membership', await changed(context, before));
  await endEpoch(context, before);
  const late = await put(context, captured);
  end(`${forged} forged messages, ${late} from before the last epoch`);
  expectAlone(
    context,
    'foreign messages end no process',
    endedByItselfSince(cluster.members(), endCounts),
  );
  await becomeHealthy(context);
}

/** Records the messages on all links for a moment. */
async function capture(context: FaultContext): Promise<readonly LinkMessage[]> {
  const captured: LinkMessage[] = [];
  const stop = context.links.watch((message) => {
    if (captured.length < MAX_CAPTURED) captured.push(message);
    return 'pass';
  });
  await context.lasts(CAPTURE_MS);
  stop();
  return captured;
}

function forge(
  key: KeyObject,
  captured: readonly LinkMessage[],
  forgeries: readonly Changes[],
): readonly LinkMessage[] {
  const frames = captured.slice(0, MAX_FORGED);
  return frames.flatMap((message) => {
    const envelope = readFrame(key, message.line);
    if (envelope === undefined) return [];
    return forgeries.flatMap((changes) =>
      changes.epoch !== undefined && epochOf(envelope) === undefined
        ? []
        : [{ ...message, line: signChanged(key, envelope, changes) }],
    );
  });
}

/** Injects messages into the streams of their senders. Returns how many could be sent. */
async function put(context: FaultContext, messages: readonly LinkMessage[]): Promise<number> {
  const said = messages.filter(({ from, line, to }) => context.links.inject(from, to, line));
  await context.lasts(REPLAY_MS);
  return said.length;
}

/** Sends forged requests for chosen slots, since the responses show whether they are refused. */
async function pull(
  context: FaultContext,
  key: KeyObject,
  captured: readonly LinkMessage[],
): Promise<void> {
  const [heard] = captured.flatMap(({ line }) => readFrame(key, line) ?? []);
  if (heard === undefined) return;
  const body = encodeFetch(strangeIncarnation('d'), { epoch: 1, from: 1, maxBytes: 1 });
  for (const { text, ...changes } of FORGERIES) {
    const { body: _said, ...header }: Envelope = { ...heard, ...changes };
    const line = signFrame(key, header, Buffer.from(body));
    const replica = context.cluster.replica(heard.to);
    const status = await statusOfResponse(replica, posted(CHOSEN_STREAM_PATH, line));
    const finding =
      status === FORBIDDEN ? undefined : `${text}: status ${status} instead of ${FORBIDDEN}`;
    if (!context.isOver()) expectAlone(context, 'a foreign request is refused with 403', finding);
  }
}

async function changed(
  { cluster }: FaultContext,
  before: Membership | undefined,
): Promise<string | undefined> {
  if (before === undefined) return undefined;
  const others = (await membershipsAt(cluster.members())).filter(
    ({ clusterId, epoch }) => clusterId !== before.clusterId || epoch > before.epoch,
  );
  const [first] = others;
  return first === undefined
    ? undefined
    : `cluster ${first.clusterId}, epoch ${first.epoch}, instead of ${before.clusterId}, ${before.epoch}`;
}

/**
 * Sets the same quorums again. That begins a new epoch, so that all captured messages are outdated.
 */
async function endEpoch(context: FaultContext, before: Membership | undefined): Promise<void> {
  if (before === undefined || context.isOver()) return;
  const voters = before.members.filter(({ role }) => role === 'voter');
  const body = majorities(voters.length);
  await sendOrder(context, { method: 'PUT', path: 'quorums', body });
}
