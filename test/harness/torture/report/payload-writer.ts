/** Pairs the events of a run into operations and faults, and packs them for the page. */
import { gzipSync } from 'node:zlib';
import type { HistoryEvent } from '../../checkers/history.ts';
import type { FaultMark, RunRecord } from '../run-record.ts';
import type { FaultSpan, PackedOperation, Payload } from './payload.ts';

/** Longer strings are cut, because a read of a whole set may have 100 kB. */
const STRING_CHARS = [240, 60, 16] as const;
/** If the data is larger, strings are cut at the next length. */
const MAX_BYTES = 12 * 1024 * 1024;
const OUTCOMES = { ok: 'ok', fail: 'failed', info: 'unknown', invoke: 'unknown' } as const;

interface Pair {
  readonly begin: HistoryEvent;
  /** The next `invoke` if the end is missing; `undefined` if the run ended first. */
  end: HistoryEvent | undefined;
}

export function writePayload(run: RunRecord): string {
  let packed = Buffer.alloc(0);
  for (const maxChars of STRING_CHARS) {
    packed = gzipSync(JSON.stringify(payloadOf(run, maxChars)));
    if (packed.length <= MAX_BYTES) break;
  }
  return packed.toString('base64');
}

export function payloadOf(run: RunRecord, maxChars: number): Payload {
  const { verdict, histories, faults, samples } = run;
  const endUs = [...histories.values(), faults, samples]
    .flat()
    .reduce((latest, { time }) => Math.max(latest, Math.round(time)), 0);
  const strings = new Map([['', 0]]);
  const indexOf = (whole = ''): number => {
    const isLong = whole.length > maxChars;
    const short = isLong ? `${whole.slice(0, maxChars)}… (${whole.length} characters)` : whole;
    const index = strings.get(short) ?? strings.size;
    strings.set(short, index);
    return index;
  };
  const processes = [...histories].flatMap(([workload, events]) =>
    [...pairsByProcess(events)]
      .toSorted(([a], [b]) => a - b)
      .map(([process, pairs]) => ({ workload, process, operations: pack(pairs, endUs, indexOf) })),
  );
  const spans = faultSpans(faults);
  return { verdict, endUs, strings: [...strings.keys()], processes, faults: spans, samples };
}

function pairsByProcess(events: readonly HistoryEvent[]): ReadonlyMap<number, readonly Pair[]> {
  const processes = new Map<number, Pair[]>();
  for (const event of events) {
    const pairs = processes.get(event.process) ?? [];
    processes.set(event.process, pairs);
    const last = pairs.at(-1);
    const isOpen = last !== undefined && last.end === undefined;
    if (isOpen) last.end = event;
    if (event.type === 'invoke') pairs.push({ begin: event, end: undefined });
    else if (!isOpen) pairs.push({ begin: event, end: event });
  }
  return processes;
}

function pack(
  pairs: readonly Pair[],
  runEndUs: number,
  indexOf: (string?: string) => number,
): readonly PackedOperation[] {
  let endUs = 0;
  return pairs.map(({ begin, end }) => {
    const beginUs = Math.round(begin.time);
    const sincePreviousEndUs = beginUs - endUs;
    endUs = Math.max(Math.round(end?.time ?? runEndUs), beginUs);
    const value = JSON.stringify(begin.value);
    const result = end?.type === 'ok' ? JSON.stringify(end.value) : '';
    // A write only repeats its value, but the `null` of a read says that the key is absent.
    const isNews = result !== value || begin.value === null;
    return [
      sincePreviousEndUs,
      endUs - beginUs,
      end === undefined ? 'open' : OUTCOMES[end.type],
      indexOf(begin.f),
      indexOf(begin.key),
      indexOf(value),
      indexOf(isNews ? result : ''),
      indexOf(end?.error),
      begin.replica ?? null,
    ];
  });
}

function faultSpans(marks: readonly FaultMark[]): readonly FaultSpan[] {
  const ends = new Map(marks.filter(({ type }) => type === 'end').map((end) => [end.id, end.time]));
  return marks
    .filter(({ type }) => type !== 'end')
    .map(({ type, id, time, fault, text, replicas }) => {
      const endUs = type === 'once' ? time : (ends.get(id) ?? null);
      return { fault, text, replicas, beginUs: time, endUs };
    })
    .toSorted((a, b) => a.beginUs - b.beginUs);
}
