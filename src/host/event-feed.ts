/**
 * Delivers this replica's events, such as elections, to readers. A reader pulls events, and gets
 * them in a later event loop turn. A reader that falls too far behind is told that it has missed
 * events, and gets no more. Without readers there is no overhead: no event is built, and the Paxos
 * core is not observed.
 */
import type { RoleName } from '../paxos/effects.ts';
import {
  electionOf,
  type StreamedEvent,
  type SendingFact,
  type RoleStatus,
  type TimedEvent,
} from './replica-events.ts';
import type { ReplicaLimits } from '../replica/limits.ts';
import { MessageSampler } from './message-sampler.ts';
import type { StepWatchers } from '../replica/traces/step-watchers.ts';
import type { ReplicaEvent } from '../replica/ports.ts';
import type { Clock, Scheduler } from '../runtime/clock.ts';

/** Receives the next events, or `undefined` if the reader fell behind and missed some. */
export type EventsDone = (events: readonly TimedEvent[] | undefined) => void;

export interface EventReader {
  /** Pulls events, one call at a time. Calls `done` once, asynchronously, never after `close`. */
  pull(done: EventsDone): void;
  close(): void;
}

export interface EventFeedOptions {
  readonly clock: Clock;
  readonly scheduler: Pick<Scheduler, 'defer'>;
  readonly wallMs: () => number;
  readonly stepWatchers: StepWatchers;
  readonly limits: Pick<ReplicaLimits, 'untakenEvents' | 'sampledMessagesPerSecond'>;
  readonly roleStatus: () => RoleStatus;
}

export class EventFeed {
  readonly #options: EventFeedOptions;
  readonly #readers = new Set<PendingEvents>();
  readonly #sampler: MessageSampler;
  #role: RoleName = 'follower';

  constructor(options: EventFeedOptions) {
    const { clock, limits } = options;
    this.#options = options;
    this.#sampler = new MessageSampler({
      clock,
      messagesPerSecond: limits.sampledMessagesPerSecond,
      report: (event) => this.#send(event),
    });
  }

  observe(event: ReplicaEvent): void {
    if (event.type === 'damagedState') {
      // `reason` may name a key, which only the process log may show.
      return this.#send({ ...event, reason: event.reasonCode.text });
    }
    if (event.type !== 'role') return this.#send(event);
    const before = this.#role;
    this.#role = event.role;
    if (this.#readers.size > 0) this.#send(electionOf(event, before));
  }

  snapshotSent(fact: SendingFact, to: number, slot: number): void {
    this.#send({ type: 'snapshotSent', fact, to, slot });
  }

  /** Opens an event reader. Its first event describes this replica's current role and progress. */
  open(): EventReader {
    const { limits, stepWatchers, scheduler, roleStatus, wallMs } = this.#options;
    const reader = new PendingEvents({
      maxEvents: limits.untakenEvents,
      defer: (run) => scheduler.defer(run),
      onClosed: () => this.#leave(reader),
    });
    if (this.#readers.size === 0) stepWatchers.add(this.#sampler);
    this.#readers.add(reader);
    reader.add({ atMs: wallMs(), event: roleStatus() });
    return reader;
  }

  #leave(reader: PendingEvents): void {
    if (this.#readers.delete(reader) && this.#readers.size === 0) {
      this.#options.stepWatchers.remove(this.#sampler);
    }
  }

  #send(event: StreamedEvent): void {
    if (this.#readers.size === 0) return;
    const timed = { atMs: this.#options.wallMs(), event };
    for (const reader of this.#readers) reader.add(timed);
  }
}

interface PendingEventsOptions {
  readonly maxEvents: number;
  readonly defer: (run: () => void) => void;
  readonly onClosed: () => void;
}

class PendingEvents implements EventReader {
  readonly #options: PendingEventsOptions;
  #waiting: TimedEvent[] = [];
  #done: EventsDone | undefined;
  #hasMissed = false;
  #isDeferred = false;
  #isClosed = false;

  constructor(options: PendingEventsOptions) {
    this.#options = options;
  }

  add(event: TimedEvent): void {
    if (this.#hasMissed) return;
    if (this.#waiting.length < this.#options.maxEvents) {
      this.#waiting.push(event);
    } else {
      this.#hasMissed = true;
      this.#waiting = [];
    }
    this.#wake();
  }

  pull(done: EventsDone): void {
    if (this.#done !== undefined) throw new Error('an event pull is already pending');
    this.#done = done;
    this.#wake();
  }

  close(): void {
    this.#isClosed = true;
    this.#waiting = [];
    this.#options.onClosed();
  }

  #wake(): void {
    const hasNews = this.#hasMissed || this.#waiting.length > 0;
    if (this.#isDeferred || this.#done === undefined || !hasNews) return;
    this.#isDeferred = true;
    this.#options.defer(() => this.#deliver());
  }

  #deliver(): void {
    this.#isDeferred = false;
    if (this.#isClosed) return;
    const done = this.#done;
    const events = this.#hasMissed ? undefined : this.#waiting;
    this.#done = undefined;
    this.#waiting = [];
    done?.(events);
  }
}
