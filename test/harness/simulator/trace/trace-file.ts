/**
 * A trace as a file for other tools: JSON lines, first a header, then the events in order.
 * trace-event.ts describes every field. The header contains the case, so a file can be replayed
 * exactly.
 */
import { messageOf } from '../../../../src/runtime/errors.ts';
import { isObject } from '../../../../src/runtime/json-object.ts';
import type { Case, Failure, Outcome } from '../case.ts';
import { drawPlan } from '../plan/draw-plan.ts';
import { FEATURES } from '../swarm/features.ts';
import { Random } from '../random.ts';
import type { TracedEvent, TraceEvent } from './trace-event.ts';
import {
  type Check,
  type Checks,
  eventProblem,
  type Fields,
  keptProblem,
  oneOf,
  optional,
  problemOf,
  type Shape,
  text,
  whole,
} from './trace-schema.ts';

const TRACE_FORMAT = 'synod-trace';
const TRACE_VERSION = 1;

export interface TraceFile {
  readonly case: Case;
  readonly replicas: number;
  /**
   * Everything that was drawn, for readers. Not validated: older files may have fields that no
   * longer exist.
   */
  readonly plan: Fields;
  readonly failure: Failure | undefined;
  /** How many events the world ran: deliveries, timers, disk completions. */
  readonly steps: number;
  readonly traceHash: string;
  readonly trace: readonly TracedEvent[];
}

interface Header {
  readonly format: typeof TRACE_FORMAT;
  readonly version: typeof TRACE_VERSION;
  readonly case: Case;
  readonly replicas: number;
  readonly plan: Fields;
  readonly failure: Failure | null;
  readonly steps: number;
  readonly traceHash: string;
  readonly events: number;
}

export function traceFileOf(tried: Case, outcome: Outcome): TraceFile {
  const { events, failure, plan, trace, traceHash } = outcome;
  const { replicas } = plan;
  return { case: tried, replicas, plan: { ...plan }, failure, steps: events, traceHash, trace };
}

/** `parseTrace` reverses this. */
export function formatTrace(file: TraceFile): string {
  const { case: tried, failure = null, plan, replicas, steps, trace, traceHash } = file;
  const header: Header = {
    format: TRACE_FORMAT,
    version: TRACE_VERSION,
    case: tried,
    replicas,
    plan,
    failure,
    steps,
    traceHash,
    events: trace.length,
  };
  const lines = trace.map(({ atMs, event }) => JSON.stringify({ atMs, ...event }));
  return `${[JSON.stringify(header), ...lines].join('\n')}\n`;
}

/** Throws an error that names the line if the text is not a valid trace. */
export function parseTrace(file: string): TraceFile {
  const [first = '', ...rest] = file.replace(/\n$/, '').split('\n');
  const header = atLine(1, () => headerOf(JSON.parse(first)));
  const sent = new Set<number>();
  let nowMs = 0;
  const trace = rest.map((line, index) =>
    atLine(index + 2, () => {
      const traced = tracedOf(JSON.parse(line));
      refuseIf(traced.atMs < nowMs, 'atMs is before that of the line above');
      nowMs = traced.atMs;
      checkMessage(traced.event, sent);
      return traced;
    }),
  );
  refuseIf(trace.length !== header.events, `${trace.length} events, not ${header.events}`);
  const { case: tried, failure, plan, replicas, steps, traceHash } = header;
  return { case: tried, replicas, plan, failure: failure ?? undefined, steps, traceHash, trace };
}

/** A message must have been sent before it can arrive or be lost. */
function checkMessage(event: TraceEvent, sent: Set<number>): void {
  if (event.type === 'sent') {
    refuseIf(sent.has(event.message), `message ${event.message} is sent twice`);
    sent.add(event.message);
  }
  if (event.type !== 'lost' && event.type !== 'delivered') return;
  refuseIf(!sent.has(event.message), `message ${event.message} was never sent`);
}

function tracedOf(value: unknown): TracedEvent {
  if (!isObject(value)) throw new Error('not an object');
  const { atMs, ...event } = value;
  if (typeof atMs !== 'number' || !(atMs >= 0)) throw new Error('atMs: not a number from 0');
  if (!isEvent(event)) throw new Error(eventProblem(event));
  return { atMs, event };
}

function isEvent(value: unknown): value is TraceEvent {
  return eventProblem(value) === undefined;
}

function headerOf(value: unknown): Header {
  if (!isHeader(value)) throw new Error(headerProblem(value));
  return value;
}

function isHeader(value: unknown): value is Header {
  return headerProblem(value) === undefined;
}

function headerProblem(value: unknown): string | undefined {
  return problemOf(HEADER, value);
}

const FAILURE: Shape<Failure> = {
  invariant: text,
  rule: text,
  detail: text,
  stack: optional(text),
};

const CASE: Shape<Case> = {
  seed: whole,
  replicas: optional(whole),
  minEvents: optional(whole),
  plan: optional(planPartProblem),
  kept: optional(keptProblem),
};

const HEADER: Shape<Header> = {
  format: oneOf([TRACE_FORMAT]),
  version: (value) => (value === TRACE_VERSION ? undefined : 'unknown'),
  case: (value) => problemOf(CASE, value),
  replicas: whole,
  plan: (value) => (isObject(value) ? undefined : 'not an object'),
  failure: (value) => (value === null ? undefined : problemOf(FAILURE, value)),
  steps: whole,
  traceHash: text,
  events: whole,
};

function atLine<T>(line: number, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    const problem = messageOf(error);
    throw new Error(`line ${line} of the trace: ${problem}`, { cause: error });
  }
}

function refuseIf(isWrong: boolean, problem: string): void {
  if (isWrong) throw new Error(problem);
}

const QUORUMS = { phase1: whole, phase2: whole };

/** Whether a value can be part of a plan. It is compared with a drawn plan. */
function planPartProblem(value: unknown): string | undefined {
  if (!isObject(value)) return 'not an object';
  const known = checks();
  for (const [name, field] of Object.entries(value)) {
    const check = known.get(name);
    const problem = check === undefined ? 'unknown' : check(field);
    if (problem !== undefined) return `${name}: ${problem}`;
  }
  return undefined;
}

function checks(): ReadonlyMap<string, Check> {
  const drawn = Object.entries(drawPlan(new Random(1)));
  const isLike = drawn.map(([name, field]): [string, Check] => [name, like(field)]);
  return new Map([...isLike, ['quorums', quorumsProblem], ['features', featuresProblem]]);
}

function featuresProblem(value: unknown): string | undefined {
  const isKnown = Array.isArray(value) && value.every((one) => FEATURES.includes(one));
  return isKnown ? undefined : 'not a list of features';
}

function quorumsProblem(value: unknown): string | undefined {
  return value === undefined ? undefined : problemOf(QUORUMS, value);
}

/** Accepts values of the same type as the sample, with the same fields. */
function like(sample: unknown): Check {
  if (isObject(sample)) {
    const fields = Object.entries(sample).map(([name, field]) => [name, like(field)]);
    const shape: Checks = Object.fromEntries(fields);
    return (value) => problemOf(shape, value);
  }
  return (value) => {
    if (typeof value !== typeof sample) return `not a ${typeof sample}`;
    return typeof value === 'number' && !(value >= 0) ? 'below 0' : undefined;
  };
}
