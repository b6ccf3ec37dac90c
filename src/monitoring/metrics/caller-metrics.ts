/**
 * The load by caller, for Prometheus. Each scrape picks the callers to name, and adds what is new
 * to their series or to `(others)`. So nothing counts twice, and no counter falls when a caller
 * gains or loses its name. An open probe port shows no names, so these metrics are kept apart.
 */
import type { LoadCounts } from '../../transport/messages/report-schema.ts';
import type { CallerLoads, Tally } from './caller-load.ts';
import { heaviest, NOTHING, OTHERS, plus } from './load-rows.ts';
import { labelled, type Metric, MetricSet } from './metrics.ts';

/** A named caller weighs this much more, so that similar callers do not keep swapping places. */
const NAMED_FACTOR = 2;

export class CallerMetrics {
  readonly #loads: CallerLoads;
  readonly #metrics = new MetricSet();
  /** Each caller's counts at the last scrape. */
  readonly #scraped = new WeakMap<Tally, LoadCounts>();
  #counts = new Map<string, LoadCounts>();
  #watches = new Map<string, number>();

  constructor(loads: CallerLoads) {
    this.#loads = loads;
    const counter = (count: keyof LoadCounts, what: string): Metric =>
      labelled({ type: 'counter', label: 'caller' }, `${what}, by token or user.`, () =>
        Array.from(this.#counts, ([name, counts]) => [name, counts[count]]),
      );
    this.#metrics.add({
      synod_caller_requests_total: counter('requests', 'Requests on both ports'),
      synod_caller_refusals_total: counter('refusals', 'Requests that were refused or failed'),
      synod_caller_received_bytes_total: counter('receivedBytes', 'Bytes of request bodies'),
      synod_caller_sent_bytes_total: counter('sentBytes', 'Bytes of response bodies and streams'),
      synod_caller_watches: labelled(
        { type: 'gauge', label: 'caller' },
        'Open watches on both ports, by token or user.',
        () => [...this.#watches],
      ),
    });
  }

  text(): Promise<string> {
    this.#update();
    return this.#metrics.text();
  }

  #update(): void {
    const before = this.#counts;
    const callers = this.#loads.all
      .map((tally) => {
        const factor = before.has(tally.name) ? NAMED_FACTOR : 1;
        return { tally, factor, added: this.#takeNew(tally) };
      })
      .toSorted((a, b) => b.factor - a.factor);
    // Recent load weighs in too, because another scraper may have just taken what was new.
    const named = heaviest(callers, ({ added, factor, tally: { recent, watches } }) => ({
      counts: plus(NOTHING, plus(added, recent), factor),
      watches: factor * watches,
    }));
    this.#counts = new Map([[OTHERS, before.get(OTHERS) ?? NOTHING]]);
    this.#watches = new Map([[OTHERS, 0]]);
    for (const caller of callers) {
      const name = named.has(caller) ? caller.tally.name : OTHERS;
      const known = this.#counts.get(name) ?? before.get(name) ?? NOTHING;
      this.#counts.set(name, plus(known, caller.added));
      this.#watches.set(name, (this.#watches.get(name) ?? 0) + caller.tally.watches);
    }
  }

  #takeNew(tally: Tally): LoadCounts {
    const before = this.#scraped.get(tally) ?? NOTHING;
    const now = plus(NOTHING, tally);
    this.#scraped.set(tally, now);
    return plus(now, before, -1);
  }
}
