/**
 * Checks watches: every event must arrive exactly once and in order, and none may be missing
 * between the start of a stream and the revision it has reached. The rules are those of etcd's
 * robustness tests, as far as they apply to Synod's streams.
 */
import { type Attempt, attemptsOf } from '../attempt.ts';
import type { HistoryEvent } from '../history.ts';
import { isRecord } from '../json.ts';
import { type Clocks, DEFAULT_CLOCKS, leastLifeUs } from '../locks/tenure.ts';
import { describeAsked, type Report, Violations } from '../report.ts';
import { isWrite, Writes } from '../writes.ts';
import { withExpiries } from './expiries.ts';
import { type Change, placeIn, StoreHistory } from './store-history.ts';
import { CONTENT_KINDS, type Past, prevFault, versionFault } from './stream-content.ts';
import { STREAM_KINDS, StreamOrder } from './stream-order.ts';
import { eventText, isEvent, type Stream, type StreamEvent, streamOf } from './stream.ts';

/**
 * What is wrong, besides the kinds of stream-order.ts and stream-content.ts. In brackets: the name
 * that etcd's robustness tests have for it.
 *
 *   missing       an event within what the stream has covered did not come (reliable)
 *   unwritten     no write explains the event
 *   early         a key expired before its time, less the bound on clocks
 *   forgotten     history was gone although nothing shortens it
 *   contradicted  two streams, or a stream and an answer, differ about a key at one revision
 *   revisions     a write has no higher revision than one that was acknowledged before it began
 */
const KINDS = [
  ...STREAM_KINDS,
  ...CONTENT_KINDS,
  'missing',
  'unwritten',
  'early',
  'forgotten',
  'contradicted',
  'revisions',
] as const;

type Kind = (typeof KINDS)[number];

/** What the checker may assume about the cluster. */
export interface Circumstances extends Clocks {
  /** True if no replica deletes history, so that every watch can be resumed anywhere. */
  readonly keepsHistory: boolean;
}

const UNKNOWN: Circumstances = { ...DEFAULT_CLOCKS, keepsHistory: false };

export function checkWatch(
  events: readonly HistoryEvent[],
  circumstances: Circumstances = UNKNOWN,
): Report {
  const attempts = attemptsOf(events);
  const violations = new Violations<Kind>(KINDS);
  const writes = new Writes(attempts.filter(isWrite));
  const recorded = attempts.filter((attempt) => !isWrite(attempt)).flatMap(streamOf);
  writes.check(violations);
  const streams = withExpiries(recorded, writes);
  const watches = new Watches(writes, violations, circumstances);
  watches.tell(streams);
  for (const stream of streams) watches.check(stream);
  if (circumstances.keepsHistory) findForgotten(attempts, violations);
  const items = streams.flatMap((stream) => stream.items);
  return violations.report({
    writes: writes.all.length,
    streams: streams.length,
    events: items.filter(isEvent).length,
    expired: items.filter(({ type }) => type === 'expire').length,
    bookmarkCount: items.filter(({ type }) => type === 'bookmark').length,
    resets: items.filter(({ type }) => type === 'reset').length,
  });
}

/** Finds watches that were told that history is gone. */
function findForgotten(attempts: readonly Attempt[], violations: Violations<Kind>): void {
  for (const attempt of attempts) {
    const { f, ending } = attempt;
    if (f !== 'watch' || ending === undefined) continue;
    const isReset = isRecord(ending.value) && ending.value['ended'] === 'reset';
    const isRefused = ending.type === 'fail' && ending.error === 'compacted';
    if (!isReset && !isRefused) continue;
    const why = isReset ? 'was reset' : 'was refused: compacted';
    violations.add('forgotten', attempt, () => `${describeAsked(attempt)} ${why}`);
  }
}

class Watches {
  readonly #writes: Writes;
  readonly #history: StoreHistory;
  readonly #violations: Violations<Kind>;
  readonly #clocks: Clocks;

  constructor(writes: Writes, violations: Violations<Kind>, clocks: Clocks) {
    this.#writes = writes;
    this.#history = new StoreHistory(writes);
    this.#violations = violations;
    this.#clocks = clocks;
  }

  /** Records all events first, and then what they report as the previous state. */
  tell(streams: readonly Stream[]): void {
    for (const stream of streams) {
      for (const event of stream.items.filter(isEvent)) this.#tellEvent(stream, event);
    }
    for (const { items, attempt: from } of streams) {
      for (const { key, prev, revision } of items.filter(isEvent)) {
        if (prev === null || prev === undefined || prev.revision >= revision) continue;
        const change = { ...prev, type: 'put', key, createRevision: undefined, from } as const;
        this.#history.tell(change);
      }
    }
  }

  /** Checks one stream, after all streams were recorded. */
  check(stream: Stream): void {
    const { attempt, withPrev, start } = stream;
    const isFromNow = stream.since === undefined && !stream.isOfEtcd;
    const known = isFromNow ? this.#writes.knownBefore(attempt)?.revision : undefined;
    const order = new StreamOrder(stream, known, (kind, why) => this.#add(kind, stream, why));
    for (const item of stream.items) order.pass(item);
    for (const event of stream.items.filter(isEvent)) {
      const past = this.#pastOf(event, start);
      const wrongPrev = withPrev ? prevFault(event, past) : undefined;
      if (wrongPrev !== undefined) this.#add('wrongPrev', stream, wrongPrev);
      const wrongVersion = versionFault(event, past);
      if (wrongVersion !== undefined) this.#add('wrongVersions', stream, wrongVersion);
      if (event.type === 'expire') this.#checkEnd(stream, event, past);
    }
    if (start !== undefined) this.#findMissing(stream, start, order.place ?? start);
  }

  /** Only the last put counts. A put without a time to live ends that of the put before it. */
  #checkEnd(stream: Stream, { key, revision, type, atUs }: StreamEvent, past: Past): void {
    const { before, isWhole } = past;
    if (!isWhole || before?.type !== 'put') return;
    const write = this.#writes.putOf(key, before.value ?? '');
    const put = write?.puts.get(key);
    if (write === undefined || put === undefined) return;
    const what = `${eventText({ type, key, revision })}, put by ${describeAsked(write.attempt)}`;
    if (!put.mayExpire) this.#add('unwritten', stream, `${what} without a time to live`);
    if (put.ttlMs === undefined || atUs === undefined) return;
    const livedUs = atUs - write.attempt.time;
    if (livedUs >= leastLifeUs(put.ttlMs, this.#clocks)) return;
    this.#add('early', stream, `${what}, came ${livedUs} µs after the start of that put`);
  }

  #pastOf({ key, revision }: StreamEvent, start: number | undefined): Past {
    const before = this.#history.before(key, revision);
    const isWhole = before !== undefined && start !== undefined && start <= before.revision;
    return { before, isWhole, mayHaveEnded: this.#history.mayEndUnseen(key) };
  }

  #tellEvent(stream: Stream, event: StreamEvent): void {
    const { attempt: from } = stream;
    const told = this.#history.tell({ ...changeOf(event), from });
    if (told.type === 'unwritten')
      this.#add('unwritten', stream, `${eventText(event)}: no write explains it`);
    if (told.type !== 'contradicted') return;
    const other = `${eventText(told.change)} by ${describeAsked(told.change.from)}`;
    this.#add('contradicted', stream, `${eventText(event)}, but ${other}`);
  }

  /** Only compares individual changes if their number is wrong. */
  #findMissing(stream: Stream, start: number, place: number): void {
    const changes = this.#history.changesOf(stream.watched);
    const [from, to] = [placeIn(changes, start), placeIn(changes, place)];
    const came = new Set<Change>();
    for (const { key, revision } of stream.items.filter(isEvent)) {
      const change = this.#history.at(key, revision);
      if (change !== undefined && revision > start && revision <= place) came.add(change);
    }
    if (came.size === to - from) return;
    for (const change of changes.slice(from, to)) {
      if (came.has(change)) continue;
      const known = `known by ${describeAsked(change.from)}`;
      this.#add('missing', stream, `${eventText(change)}, ${known}, did not come`);
    }
  }

  #add(kind: Kind, { attempt }: Stream, why: string): void {
    this.#violations.add(kind, attempt, () => `${describeAsked(attempt)}: ${why}`);
  }
}

function changeOf({ type, key, revision, value, version, createRevision }: StreamEvent) {
  return { type, key, revision, value, version, createRevision };
}
