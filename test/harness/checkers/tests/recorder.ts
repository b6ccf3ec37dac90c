/** Records histories of a correct object and changes them. */
import type { EventType, HistoryEvent } from '../history.ts';
import { randomFrom } from './stories.ts';
import type { CallResult, Chance, Contents, CallRequest, Workload } from './workloads.ts';

export interface Recording {
  readonly seed: number;
  readonly events: number;
  readonly processes: number;
  readonly unknownPercent: number;
  /** How likely a process is to continue its open call at its turn, out of ten; 5 by default. */
  readonly haste?: number;
}

interface Recorded {
  readonly events: HistoryEvent[];
  /** The final state. */
  readonly contents: Contents;
}

interface Open {
  readonly request: CallRequest;
  answer: CallResult | undefined;
}

/**
 * Records what clients would see. Each call takes effect at a random moment between its events.
 * Some clients never learn the outcome, and some of those calls take effect much later.
 */
export function record(recording: Recording, workload: Workload): Recorded {
  const random = randomFrom(recording.seed);
  const { haste = 5 } = recording;
  const events: HistoryEvent[] = [];
  const contents: Contents = new Map();
  const open = new Map<number, Open>();
  const late: CallRequest[] = [];
  const note = (process: number, type: EventType, { f, key }: CallRequest, value: unknown) =>
    events.push({ process, type, f, key, value, time: events.length });
  while (events.length < recording.events) {
    const process = random(recording.processes);
    const call = open.get(process);
    if (late.length > 0 && random(50) === 0) {
      const [request] = late.splice(random(late.length), 1);
      if (request !== undefined) workload.apply(contents, request);
    }
    if (call === undefined) {
      const request = workload.request(random);
      open.set(process, { request, answer: undefined });
      note(process, 'invoke', request, request.value);
    } else if (call.answer === undefined && random(100) < recording.unknownPercent) {
      giveUp(random, call, { late, contents, workload });
      note(process, 'info', call.request, null);
      open.delete(process);
    } else if (random(10) < haste) {
      call.answer ??= workload.apply(contents, call.request);
    } else {
      const { type, value } = (call.answer ??= workload.apply(contents, call.request));
      note(process, type, call.request, value);
      open.delete(process);
    }
  }
  return { events, contents };
}

function giveUp(
  random: Chance,
  { request }: Open,
  { late, contents, workload }: { late: CallRequest[]; contents: Contents; workload: Workload },
): void {
  const fate = random(3);
  if (fate === 0) workload.apply(contents, request);
  if (fate === 1) late.push(request);
}

/** Replaces one answer by another, which may also be correct. */
export function falsify(
  random: Chance,
  events: readonly HistoryEvent[],
  workload: Workload,
): HistoryEvent[] {
  const endings = events.flatMap((event, at) =>
    event.type === 'ok' || event.type === 'fail' ? [at] : [],
  );
  const chosen = endings[random(Math.max(1, endings.length))];
  return events.map((event, at) => {
    if (at !== chosen || (event.type !== 'ok' && event.type !== 'fail')) return event;
    const request = requestOf(events, at);
    const answer = workload.otherAnswer(random, request, { type: event.type, value: event.value });
    return { ...event, ...answer };
  });
}

/** The call that ends with the event at this index. */
export function requestOf(events: readonly HistoryEvent[], at: number): CallRequest {
  const { process } = events[at] ?? {};
  const invoke = events.slice(0, at).findLast((event) => event.process === process);
  if (invoke === undefined) throw new Error('an ending without a beginning');
  return invoke;
}
