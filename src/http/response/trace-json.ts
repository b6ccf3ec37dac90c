/** The trace of a write as JSON and as `Server-Timing` (W3C), in ms with three decimals. */
import type { AcceptedTrace, ForwardedTrace, WriteTrace } from '../../transport/write-trace.ts';
import type { Json } from '../problem.ts';

const US_PER_MS = 1000;

/**
 * Fields that end in `atMs` count from the arrival of the command at the leader. The others are
 * durations.
 */
export function traceObject(trace: WriteTrace): Json {
  const { accepted, appliedUs, ballot, chosenUs, commands, epoch, forwarded, slot, sync } = trace;
  const { leader, round } = ballot;
  return {
    slot,
    epoch,
    ballot: { round, leader },
    commands,
    proposedAtMs: ms(trace.proposedUs),
    ...(sync === undefined ? {} : { syncMs: ms(sync.durableUs - sync.startedUs) }),
    accepted: accepted.map((one) => acceptedObject(trace, one)),
    ...(chosenUs === undefined ? {} : { chosenAtMs: ms(chosenUs) }),
    ...(appliedUs === undefined ? {} : { appliedAtMs: ms(appliedUs) }),
    ...(forwarded === undefined ? {} : { forwarded: forwardedObject(forwarded) }),
  };
}

function forwardedObject({ by, learned, roundTripUs, waitedUs }: ForwardedTrace): Json {
  const times = { by, waitedMs: ms(waitedUs), roundTripMs: ms(roundTripUs) };
  if (learned === undefined) return times;
  return { ...times, learned: { afterMs: ms(learned.afterUs), from: learned.from } };
}

function acceptedObject({ ballot, proposedUs }: WriteTrace, one: AcceptedTrace): Json {
  const { atUs, heldUs, id } = one;
  const at = { id, atMs: ms(atUs) };
  if (heldUs === undefined) return at;
  if (id === ballot.leader) return { ...at, heldMs: ms(heldUs) };
  return { ...at, heldMs: ms(heldUs), networkMs: ms(atUs - proposedUs - heldUs) };
}

export function serverTiming(trace: WriteTrace): string {
  const { accepted, appliedUs, chosenUs, forwarded, proposedUs, sync } = trace;
  const metrics = [metric('queue', proposedUs)];
  if (sync !== undefined) metrics.push(metric('sync', sync.durableUs - sync.startedUs));
  for (const { atUs, id } of accepted) metrics.push(metric(`accepted-${id}`, atUs - proposedUs));
  if (chosenUs !== undefined) metrics.push(metric('quorum', chosenUs - proposedUs));
  if (appliedUs === undefined) return metrics.join(', ');
  if (chosenUs !== undefined) metrics.push(metric('apply', appliedUs - chosenUs));
  const totalUs = forwarded === undefined ? appliedUs : forwarded.waitedUs + forwarded.roundTripUs;
  if (forwarded !== undefined) metrics.push(metric('forward', totalUs - appliedUs));
  return [...metrics, metric('total', totalUs)].join(', ');
}

function metric(name: string, us: number): string {
  return `${name};dur=${ms(us)}`;
}

/** Durations that were measured with two clocks can come out slightly negative. */
function ms(us: number): number {
  return Math.max(0, us) / US_PER_MS;
}
