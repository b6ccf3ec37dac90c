/** The metrics of one replica, in the text format of Prometheus. Both ports serve the same ones. */
import { Counter, Gauge, Histogram, Registry } from 'prom-client';

export type Labels = Readonly<Record<string, string | number>>;
type Sample = readonly [labels: Labels, value: number];

/** A metric whose values are kept elsewhere, and are read at each scrape. */
export interface Metric {
  readonly type: 'gauge' | 'counter';
  readonly help: string;
  readonly labelNames: readonly string[];
  read(): readonly Sample[];
}

/** By name. */
export type MetricTable = Readonly<Record<string, Metric>>;

/** A request that has ended. `kind` is the name of a route or a method, and never from a client. */
export interface TimedRequest {
  readonly port: 'client' | 'etcd';
  readonly kind: string;
  /** When its last byte arrived. */
  readonly fromMs: number;
  readonly toMs: number;
}

/** A metric that is shown under a second name. */
export interface Renaming {
  readonly from: string;
  /** `undefined` leaves a series out. */
  readonly labelsOf?: (labels: Partial<Labels>) => Labels | undefined;
}

export const MS_PER_S = 1000;
/** In seconds. The alerts name some of them. */
const BUCKETS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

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
        // Otherwise a value that is not known would be shown as 0.
        if (samples.length === 0 && labelNames.length === 0) added.remove();
        for (const [labels, value] of samples) added.inc(labels, value);
      };
      const settings = { name, help, labelNames, registers: [this.#registry], collect };
      const added: Gauge | Counter = type === 'gauge' ? new Gauge(settings) : new Counter(settings);
    }
  }

  /** A histogram of times, in seconds. */
  histogram(name: string, help: string, labelNames: readonly string[] = []): Histogram {
    return new Histogram({ name, help, labelNames, buckets: BUCKETS, registers: [this.#registry] });
  }

  text(): Promise<string> {
    return this.#registry.metrics();
  }

  /** Only these metrics, under their second names. */
  async textOfRenamed(renamings: Readonly<Record<string, Renaming>>): Promise<string> {
    const lines: string[] = [];
    for (const [name, { from, labelsOf = () => ({}) }] of Object.entries(renamings)) {
      const metric = await this.#registry.getSingleMetric(from)?.get();
      if (metric === undefined) continue;
      lines.push(`# HELP ${name} The same as ${from}.`, `# TYPE ${name} ${String(metric.type)}`);
      for (const { labels: given, value, ...sample } of metric.values) {
        const labels = labelsOf(given);
        if (labels === undefined) continue;
        const part = 'metricName' in sample ? String(sample.metricName).slice(from.length) : '';
        const all = Object.entries(
          given['le'] === undefined ? labels : { ...labels, le: given['le'] },
        );
        const texts = all.map(([label, text]) => `${label}="${text}"`);
        lines.push(`${name}${part}${texts.length === 0 ? '' : `{${texts.join(',')}}`} ${value}`);
      }
    }
    return `${lines.join('\n')}\n`;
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

  /** Call it for every request whose time the replica decides, and not the client. */
  timeRequest(request: TimedRequest): void {
    const { fromMs, kind, port, toMs } = request;
    this.#requests.observe({ port, kind }, (toMs - fromMs) / MS_PER_S);
    this.#onRequest?.(request);
  }
}

/** `read` gives `undefined` while the value is not known. */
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

/** A metric with one label. `read` gives the values by that label. */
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
