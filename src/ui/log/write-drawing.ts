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
  readonly response: string;
  readonly later: string;
}

const DIGITS = 2;

/** Draws a traced write. `acceptedLater` lists replicas whose votes arrived after the response. */
export function tracedDrawing(
  trace: Trace,
  acceptedLater: readonly number[],
  text: DrawingTexts,
): Drawing {
  const { accepted, ballot, forwarded, slot } = trace;
  const leader = text.replica(ballot.leader);
  const others = accepted.filter(({ id }) => id !== ballot.leader);
  const ids = [...new Set([ballot.leader, ...accepted.map(({ id }) => id), ...acceptedLater])];
  if (forwarded !== undefined && !ids.includes(forwarded.by)) ids.push(forwarded.by);
  const events: DrawnEvent[] = [];
  const add = (event: DrawnEvent): number => events.push(event) - 1;

  add({ on: text.client, text: text.request });
  if (forwarded !== undefined) {
    const by = text.replica(forwarded.by);
    add({ on: by, from: text.client, sentAt: 0, text: text.request });
    add({ on: leader, from: by, sentAt: 1, text: text.forward, time: timeText(0) });
  } else {
    add({ on: leader, from: text.client, sentAt: 0, text: text.request, time: timeText(0) });
  }
  const time = timeText(trace.proposedAtMs);
  const proposed = add({ on: leader, text: text.propose(slot), time, phase: 2 });
  const message = text.accept(`${ballot.round}.${ballot.leader}`, slot);
  const sentAt = new Map<number, number>();
  for (const { id } of [...others, ...acceptedLater.map((later) => ({ id: later }))]) {
    const accept = { on: text.replica(id), from: leader, sentAt: proposed, text: message };
    sentAt.set(id, add({ ...accept, phase: 2 }));
  }
  const steps = [
    ...accepted.map((vote) => ({ atMs: vote.atMs, event: voteEvent(vote, leader) })),
    { atMs: trace.chosenAtMs, event: chosenEvent(leader, text) },
    { atMs: trace.appliedAtMs, event: { on: leader, text: text.applied } },
  ].filter((step) => step.atMs !== undefined);
  // On equal timestamps, the stable sort keeps votes before the "chosen" and "applied" events.
  for (const { atMs = 0, event } of steps.toSorted((a, b) => (a.atMs ?? 0) - (b.atMs ?? 0))) {
    add({ ...event, time: timeText(atMs) });
  }
  add({ on: text.client, from: leader, sentAt: events.length - 1, text: text.response });
  for (const id of acceptedLater) {
    const vote = { on: leader, from: text.replica(id), text: text.accepted, phase: 2 } as const;
    add({ ...vote, sentAt: sentAt.get(id) ?? proposed, facts: [text.later] });
  }
  const replicas = ids.toSorted((a, b) => a - b).map((id) => ({ name: text.replica(id) }));
  return { lanes: [{ name: text.client }, ...replicas], events };

  function voteEvent({ heldMs, id, networkMs }: Trace['accepted'][number], on: string): DrawnEvent {
    const facts = [
      ...(heldMs === undefined ? [] : [text.synced(timeText(heldMs))]),
      ...(networkMs === undefined ? [] : [text.network(timeText(networkMs))]),
    ];
    const event = { on, text: text.accepted, facts, phase: 2 } as const;
    if (id === ballot.leader) return event;
    return { ...event, from: text.replica(id), sentAt: sentAt.get(id) ?? proposed };
  }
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
