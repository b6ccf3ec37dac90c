/**
 * Builds the sequence diagram of one write: with the leader's timings if it was traced, otherwise
 * with only the votes. These functions are pure, and the caller supplies the labels.
 */
import type { Trace } from '../../client/routes/call.ts';
import type { DrawnEvent, Drawing } from '../diagram/drawing.ts';
import type { LogSlot } from './log-slot.ts';

export interface DrawingTexts {
  readonly client: string;
  readonly replica: (id: number) => string;
  readonly request: string;
  readonly forward: string;
  readonly propose: (slot: number) => string;
  readonly accept: (ballot: string, slot: number) => string;
  readonly accepted: string;
  readonly synced: (ms: string) => string;
  readonly network: (ms: string) => string;
  readonly quorum: string;
  readonly chosen: string;
  readonly applied: string;
  readonly counted: string;
  readonly couldRespond: string;
  readonly result: string;
  readonly response: string;
  readonly later: string;
}

/** An event, and its place among the others by the leader's clock. */
interface Step {
  readonly atMs: number;
  readonly event: DrawnEvent;
}

const DIGITS = 2;

/** Draws a traced write. `acceptedLater` lists replicas whose votes the leader's trace lacks. */
export function tracedDrawing(
  trace: Trace,
  acceptedLater: readonly number[],
  text: DrawingTexts,
): Drawing {
  const { accepted, ballot, forwarded, slot } = trace;
  const leader = text.replica(ballot.leader);
  const askedId = forwarded?.by ?? ballot.leader;
  const asked = text.replica(askedId);
  const voters = new Set([
    ...accepted.map(({ id }) => id),
    ...acceptedLater,
    ...(forwarded?.learned?.from ?? []),
  ]);
  const events: DrawnEvent[] = [{ on: text.client, text: text.request }];
  /** Adds an event. By default, a message leaves at the latest event of its sender. */
  const add = (event: DrawnEvent): number => {
    const sentAt = events.findLastIndex(({ on }) => on === event.from);
    return events.push({ ...(sentAt >= 0 && { sentAt }), ...event }) - 1;
  };

  const request = { on: asked, from: text.client, text: text.request };
  if (asked !== leader) add(request);
  const arrival = asked === leader ? request : { on: leader, from: asked, text: text.forward };
  add({ ...arrival, time: timeText(0) });
  add({ on: leader, text: text.propose(slot), time: timeText(trace.proposedAtMs), phase: 2 });
  const message = text.accept(`${ballot.round}.${ballot.leader}`, slot);
  /** The row in which each replica's vote leaves. */
  const votedAt = new Map<string | undefined, number>();
  for (const on of [...voters].map(text.replica)) {
    if (on !== leader) votedAt.set(on, add({ on, from: leader, text: message, phase: 2 }));
  }
  const addStep = (event: DrawnEvent): void => {
    const sentAt = votedAt.get(event.from);
    const row = add({ ...event, ...(sentAt !== undefined && { sentAt }) });
    if (event.text === text.accepted && event.from === undefined) votedAt.set(event.on, row);
  };
  for (const event of votingEvents(trace, text)) addStep(event);
  if (asked !== leader) add({ on: asked, from: leader, text: text.result });
  add({ on: text.client, from: asked, text: text.response });
  for (const id of acceptedLater)
    addStep({ ...voteEvent(id, ballot.leader, text), facts: [text.later] });
  const ids = [...voters.add(ballot.leader).add(askedId)].toSorted((a, b) => a - b);
  return { lanes: [text.client, ...ids.map(text.replica)].map((name) => ({ name })), events };
}

/** The events from the first vote to the execution. The first count of a quorum gets the banner. */
function votingEvents(trace: Trace, text: DrawingTexts): readonly DrawnEvent[] {
  // On equal timestamps, the stable sort keeps votes before what follows from them.
  const events = [...leaderSteps(trace, text), ...followerSteps(trace, text)]
    .toSorted((a, b) => a.atMs - b.atMs)
    .map(({ event }) => event);
  const first = events.find((event) => event.text === text.quorum || event.text === text.counted);
  return events.map((event) =>
    event === first ? { ...chosenEvent(event.on, text), ...event } : event,
  );
}

function leaderSteps(trace: Trace, text: DrawingTexts): readonly Step[] {
  const { accepted, appliedAtMs, ballot, chosenAtMs } = trace;
  const on = text.replica(ballot.leader);
  const votes = accepted.flatMap(({ atMs, heldMs, id, networkMs }) => {
    const facts = [
      ...(heldMs === undefined ? [] : [text.synced(timeText(heldMs))]),
      ...(networkMs === undefined ? [] : [text.network(timeText(networkMs))]),
    ];
    return measured(atMs, { ...voteEvent(id, ballot.leader, text), facts });
  });
  return [
    ...votes,
    ...measured(chosenAtMs, { on, text: text.quorum }),
    ...measured(appliedAtMs, { on, text: text.applied }),
  ];
}

function measured(atMs: number | undefined, event: DrawnEvent): readonly Step[] {
  return atMs === undefined ? [] : [{ atMs, event: { ...event, time: timeText(atMs) } }];
}

/**
 * The steps of a follower that counted the votes itself. It has its own clock, so they show no time,
 * and their place assumes that the network takes equally long in both directions.
 */
function followerSteps(trace: Trace, text: DrawingTexts): readonly Step[] {
  const { accepted, appliedAtMs = 0, ballot, forwarded } = trace;
  if (forwarded?.learned === undefined) return [];
  const { by, learned, roundTripMs } = forwarded;
  const sharedAtMs = accepted.find(({ id }) => id === ballot.leader)?.atMs ?? 0;
  const atMs = Math.max(sharedAtMs, learned.afterMs - (roundTripMs - appliedAtMs) / 2);
  const on = text.replica(by);
  return [
    ...learned.from.filter((id) => id !== by).map((id) => voteEvent(id, by, text)),
    { on, text: text.counted },
    { on, text: text.couldRespond },
  ].map((event) => ({ atMs, event }));
}

function voteEvent(from: number, to: number, { accepted, replica }: DrawingTexts): DrawnEvent {
  return { on: replica(to), ...(from !== to && { from: replica(from) }), text: accepted, phase: 2 };
}

/** Draws an untraced write. It shows who accepted, but the real order and timing are unknown. */
export function untracedDrawing(
  { acceptedBy, ballot, slot, state }: LogSlot,
  text: DrawingTexts,
): Drawing {
  const leader = text.replica(ballot.leader);
  const others = acceptedBy.filter((id) => id !== ballot.leader);
  const message = text.accept(`${ballot.round}.${ballot.leader}`, slot);
  const events: DrawnEvent[] = [{ on: leader, text: text.propose(slot), phase: 2 }];
  for (const id of others) {
    events.push({ on: text.replica(id), from: leader, sentAt: 0, text: message, phase: 2 });
  }
  others.forEach((id, at) => {
    const vote = { on: leader, from: text.replica(id), sentAt: at + 1 } as const;
    events.push({ ...vote, text: text.accepted, phase: 2 });
  });
  if (state !== 'accepted') {
    events.push(chosenEvent(leader, text));
  }
  const ids = [...new Set([ballot.leader, ...acceptedBy])].toSorted((a, b) => a - b);
  return { lanes: ids.map((id) => ({ name: text.replica(id) })), events };
}

function chosenEvent(on: string, { chosen, quorum }: DrawingTexts): DrawnEvent {
  return { on, text: quorum, mark: { kind: 'chosen', text: chosen } };
}

export function timeText(ms: number): string {
  return `${ms.toFixed(DIGITS)} ms`;
}
