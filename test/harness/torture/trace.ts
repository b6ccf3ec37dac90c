/**
 * A run as one list in the order of time, for the web UI's view of recorded runs
 * (docs/learn/recorded-runs.md). The lines `invoke`, `return` and `violation` are like those in a
 * trace of the simulator.
 */
import type { HistoryEvent } from '../checkers/history.ts';
import type { Finding, RunRecord, Sample } from './run-record.ts';

const US_PER_MS = 1_000;
/** Replicas are asked for their status four times in this time. */
const SILENCE_MS = 1_000;
/** The histories have the whole values. */
const MAX_VALUE_CHARS = 120;

interface Line {
  readonly atMs: number;
  readonly type: 'invoke' | 'return' | 'fault' | 'status' | 'silent' | 'violation';
  readonly [field: string]: unknown;
}

/** The header, and then the events. A long run has millions of calls, so they are not copied. */
export function* traceOf({ faults, histories, samples, verdict }: RunRecord): Generator<object> {
  const calls = [...histories.values()].flat();
  const endMs =
    [...calls, ...faults, ...samples].reduce((last, { time }) => Math.max(last, time), 0) /
    US_PER_MS;
  const responses = responseTimes(
    verdict.checks.flatMap(({ findings }) => findings),
    calls,
  );
  const violations = verdict.checks
    .filter(({ result }) => result === 'failed' || result === 'undecided')
    .flatMap(({ findings, name, result, text }) =>
      (findings.length > 0 ? findings : [{ text }]).map((finding): Line => ({
        atMs: responses.get(finding) ?? endMs,
        type: 'violation',
        invariant: result === 'undecided' ? `${name} (undecided)` : name,
        text: finding.text,
      })),
    );
  const marks = faults.map(({ time, type, ...mark }): Line => ({
    atMs: time / US_PER_MS,
    type: 'fault',
    what: type,
    ...mark,
  }));
  const events = [...calls, ...marks, ...statusLines(samples, endMs), ...violations];
  events.sort((a, b) => timeOf(a) - timeOf(b));
  const { name, replicas, seed } = verdict;
  yield { format: 'synod-torture', version: 1, name, seed, replicas, events: events.length };
  for (const event of events) yield 'atMs' in event ? event : callLine(event);
}

function timeOf(event: Line | HistoryEvent): number {
  return 'atMs' in event ? event.atMs : event.time / US_PER_MS;
}

function callLine({ error, f, key, process, replica, time, type, value }: HistoryEvent): Line {
  const call = { atMs: time / US_PER_MS, client: process, replica };
  const json = JSON.stringify(value ?? null);
  const short = json.length > MAX_VALUE_CHARS ? `${json.slice(0, MAX_VALUE_CHARS)}...` : json;
  if (type === 'invoke')
    return { ...call, type, text: json === 'null' ? `${f} ${key}` : `${f} ${key} ${short}` };
  const outcome = { ok: 'ok', fail: 'failed', info: 'unknown' }[type];
  return { ...call, type: 'return', outcome, text: `${f} ${key}: ${outcome}, ${error ?? short}` };
}

/** A finding names the start of a call, but it is the response that shows the problem. */
function responseTimes(
  findings: readonly Finding[],
  calls: readonly HistoryEvent[],
): ReadonlyMap<Finding, number> {
  const byProcess = new Map<number | undefined, number[]>(
    findings.map(({ process }) => [process, []]),
  );
  for (const { process, time } of calls) byProcess.get(process)?.push(time);
  const times = new Map<Finding, number>();
  for (const finding of findings) {
    const { atUs, process } = finding;
    if (atUs === undefined) continue;
    const responseUs = byProcess.get(process)?.find((time) => time > atUs) ?? atUs;
    times.set(finding, responseUs / US_PER_MS);
  }
  return times;
}

function statusLines(samples: readonly Sample[], endMs: number): readonly Line[] {
  const lines: Line[] = [];
  const nextMs = new Map<number, number>();
  for (const { appliedUpTo, ballot, chosenUpTo, replica, role, time } of samples.toReversed()) {
    const atMs = time / US_PER_MS;
    if ((nextMs.get(replica) ?? endMs) > atMs + SILENCE_MS) {
      lines.push({ atMs: atMs + SILENCE_MS, type: 'silent', replica });
    }
    const promised = ballot === null ? undefined : `${ballot.round}.${ballot.leader}`;
    lines.push({ atMs, type: 'status', replica, role, promised, chosenUpTo, appliedUpTo });
    nextMs.set(replica, atMs);
  }
  return lines;
}
