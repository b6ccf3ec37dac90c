/** The metrics of one replica, in the text format of Prometheus. Both ports serve the same ones. */
import { AggregatorRegistry, Counter, Gauge, Histogram, Registry } from 'prom-client';

export const MS_PER_S = 1000;
/** Upper bounds of the histogram buckets, in seconds. Alert rules refer to some of them. */
const BUCKETS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

export type Labels = Readonly<Record<string, string | number>>;
type Sample = readonly [labels: Labels, value: number];

/** A metric whose values are kept elsewhere, and are read at each scrape. */
export interface Metric {
  readonly type: 'gauge' | 'counter';
  readonly help: string;
  readonly labelNames: readonly string[];
  read(): readonly Sample[];
}

/** Metrics by name. */
export type MetricTable = Readonly<Record<string, Metric>>;

/** The timing of a finished request. `kind` is a route or method name, never client input. */
export interface TimedRequest {
  readonly port: 'client' | 'etcd';
  readonly kind: string;
  /** When the request's last byte arrived. */
  readonly fromMs: number;
  readonly toMs: number;
  readonly traceId?: string | undefined;
}

/** A metric that is shown under a second name. */
export interface Renaming {
  readonly from: string;
  /** Maps a series' labels for the renamed metric. Returning `undefined` omits the series. */
  readonly labelsOf?: (labels: Partial<Labels>) => Labels | undefined;
}

export class MetricSet {
  readonly #registry = new Registry();

  get contentType(): string {
    return this.#registry.contentType;
  }

  add(metrics: MetricTable): void {
    for (const [name, metric] of Object.entries(metrics)) {
      const { help, labelNames, type } = metric;
      const collect = (): void => {
        const samples = metric.read();
        added.reset();
        // Remove the sample, or an unknown value would be exported as 0.
        if (samples.length === 0 && labelNames.length === 0) added.remove();
        for (const [labels, value] of samples) added.inc(labels, value);
      };
      const settings = { name, help, labelNames, registers: [this.#registry], collect };
      const added: Gauge | Counter = type === 'gauge' ? new Gauge(settings) : new Counter(settings);
    }
  }

  /** Registers a histogram of durations in seconds. */
  histogram(name: string, help: string, labelNames: readonly string[] = []): Histogram {
    return new Histogram({ name, help, labelNames, buckets: BUCKETS, registers: [this.#registry] });
  }

  text(): Promise<string> {
    return this.#registry.metrics();
  }

  /** Renders only the given metrics, under their aliases. */
  async textOfRenamed(renamings: Readonly<Record<string, Renaming>>): Promise<string> {
    const aliases: object[] = [];
    for (const [name, { from, labelsOf = () => ({}) }] of Object.entries(renamings)) {
      const metric = await this.#registry.getSingleMetric(from)?.get();
      if (metric === undefined) continue;
      const values = metric.values.flatMap((sample) => {
        const labels = labelsOf(sample.labels);
        if (labels === undefined) return [];
        const { le } = sample.labels;
        return {
          metricName: 'metricName' in sample ? String(sample.metricName).replace(from, name) : name,
          labels: le === undefined ? labels : { ...labels, le },
          value: sample.value,
        };
      });
      const help = name === from ? metric.help : `The same as ${from}.`;
      aliases.push({ ...metric, name, help, values });
    }
    // `aggregate` is prom-client's public way to build a registry from collected samples.
    return AggregatorRegistry.aggregate([aliases]).metrics();
  }
}

export class Metrics extends MetricSet {
  readonly #onRequest: ((request: TimedRequest) => void) | undefined;
  readonly #requests = this.histogram(
    'synod_request_duration_seconds',
    'Time from the last byte of a request to its response, by port and kind. ' +
      'Streams, and requests that wait for a change or a lock, are left out.',
    ['port', 'kind'],
  );

  constructor(onRequest?: (request: TimedRequest) => void) {
    super();
    this.#onRequest = onRequest;
  }

  /** Records a request's latency. Not for requests whose duration the client controls. */
  timeRequest(request: TimedRequest): void {
    const { fromMs, kind, port, toMs } = request;
    this.#requests.observe({ port, kind }, (toMs - fromMs) / MS_PER_S);
    this.#onRequest?.(request);
  }
}

/** Defines a gauge. `read` returns its value, or `undefined` while the value is unknown. */
export function gauge(help: string, read: () => number | undefined): Metric {
  return {
    type: 'gauge',
    help,
    labelNames: [],
    read: () => [read()].flatMap((value) => (value === undefined ? [] : [[{}, value]])),
  };
}

export function counter(help: string, read: () => number | undefined): Metric {
  return { ...gauge(help, read), type: 'counter' };
}

/** Defines a metric with one label. `read` returns pairs of label value and metric value. */
export function labelled(
  { label, type }: { readonly type: Metric['type']; readonly label: string },
  help: string,
  read: () => readonly (readonly [string | number, number])[],
): Metric {
  return {
    type,
    help,
    labelNames: [label],
    read: () => read().map(([name, value]) => [{ [label]: name }, value]),
  };
}
