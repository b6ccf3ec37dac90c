/**
 * A Prometheus histogram of durations, updated for every request. prom-client's histogram converts
 * its labels and bucket to strings on each update, which costs a few percent of a write.
 */

export type Labels = Readonly<Record<string, string | number>>;

/** One line of a metric. `suffix` follows the name of the metric. */
export interface Line {
  readonly suffix: string;
  readonly labels: Partial<Labels>;
  readonly value: number;
}

export const MS_PER_S = 1000;
/** Upper bounds of the histogram buckets, in seconds. Alert rules refer to some of them. */
export const BUCKETS: readonly number[] = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

/** The histogram series for one set of labels. */
export class Series {
  readonly #labels: Labels;
  /** Count per bucket. The last bucket holds durations above all bounds. */
  readonly #counts = new Float64Array(BUCKETS.length + 1);
  #seconds = 0;

  constructor(labels: Labels) {
    this.#labels = labels;
  }

  add(ms: number): void {
    const seconds = ms / MS_PER_S;
    let at = 0;
    while (seconds > (BUCKETS[at] ?? Infinity)) at += 1;
    this.#counts[at] = (this.#counts[at] ?? 0) + 1;
    this.#seconds += seconds;
  }

  get lines(): readonly Line[] {
    const labels = this.#labels;
    let total = 0;
    const buckets = [...this.#counts].map((count, at): Line => {
      total += count;
      return { suffix: '_bucket', labels: { le: BUCKETS[at] ?? '+Inf', ...labels }, value: total };
    });
    return [
      ...buckets,
      { suffix: '_sum', labels, value: this.#seconds },
      { suffix: '_count', labels, value: total },
    ];
  }
}

export class Histogram {
  readonly help: string;
  readonly #series = new Map<string, Series>();

  constructor(help: string) {
    this.help = help;
  }

  /** Gets or creates the series for these labels. They are not escaped: never use client input. */
  series(labels: Labels = {}): Series {
    const key = Object.values(labels).join();
    const series = this.#series.get(key) ?? new Series(labels);
    this.#series.set(key, series);
    return series;
  }

  get lines(): readonly Line[] {
    return [...this.#series.values()].flatMap((series) => series.lines);
  }
}
