/** The metrics of one replica, in the text format of Prometheus. Both ports serve the same ones. */
import { Counter, Gauge, Registry } from 'prom-client';
import { Histogram, type Labels, type Line, type Series } from './histogram.ts';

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

/** A request that has ended. `kind` is the name of a route or a method, and never from a client. */
export interface TimedRequest {
  readonly port: 'client' | 'etcd';
  readonly kind: string;
  /** When the request's last byte arrived. */
  readonly fromMs: number;
  readonly toMs: number;
}

/** A metric that is shown under a second name. */
export interface Renaming {
  readonly from: string;
  /** Maps a series' labels for the renamed metric. Returning `undefined` omits the series. */
  readonly labelsOf?: (labels: Partial<Labels>) => Labels | undefined;
}

export class MetricSet {
  readonly #registry = new Registry();
  readonly #histograms = new Map<string, Histogram>();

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

  histogram(name: string, help: string): Histogram {
    const histogram = new Histogram(help);
    this.#histograms.set(name, histogram);
    return histogram;
  }

  async text(): Promise<string> {
    const histograms = [...this.#histograms].map(([name, { help, lines }]) =>
      textOf(name, { help, lines, type: 'histogram' }),
    );
    return [...histograms, await this.#registry.metrics()].join('\n');
  }

  /** Renders only the given metrics, under their aliases. */
  async textOfRenamed(renamings: Readonly<Record<string, Renaming>>): Promise<string> {
    const texts: string[] = [];
    for (const [name, { from, labelsOf = () => ({}) }] of Object.entries(renamings)) {
      const metric = await this.#read(from);
      if (metric === undefined) continue;
      const lines = metric.lines.flatMap((line): Line[] => {
        const labels = labelsOf(line.labels);
        if (labels === undefined) return [];
        const { le } = line.labels;
        return [{ ...line, labels: le === undefined ? labels : { ...labels, le } }];
      });
      texts.push(textOf(name, { help: `The same as ${from}.`, lines, type: metric.type }));
    }
    return texts.join('');
  }

  async #read(name: string): Promise<Omit<Scraped, 'help'> | undefined> {
    const histogram = this.#histograms.get(name);
    if (histogram !== undefined) return { type: 'histogram', lines: histogram.lines };
    const metric = await this.#registry.getSingleMetric(name)?.get();
    if (metric === undefined) return undefined;
    const lines = metric.values.map(({ labels, value }) => ({ suffix: '', labels, value }));
    return { type: String(metric.type), lines };
  }
}

interface Scraped {
  readonly type: string;
  readonly help: string;
  readonly lines: readonly Line[];
}

function textOf(name: string, { help, lines, type }: Scraped): string {
  const samples = lines.map(({ labels, suffix, value }) => {
    const texts = Object.entries(labels).map(([label, text]) => `${label}="${text}"`);
    return `${name}${suffix}${texts.length === 0 ? '' : `{${texts.join(',')}}`} ${value}\n`;
  });
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${samples.join('')}`;
}

export class Metrics extends MetricSet {
  readonly #onRequest: ((request: TimedRequest) => void) | undefined;
  readonly #requests = this.histogram(
    'synod_request_duration_seconds',
    'Time from the last byte of a request to its response, by port and kind. ' +
      'Streams, and requests that wait for a change or a lock, are left out.',
  );
  /** Request duration series, cached by port and kind. */
  readonly #series = { client: new Map<string, Series>(), etcd: new Map<string, Series>() };

  constructor(onRequest?: (request: TimedRequest) => void) {
    super();
    this.#onRequest = onRequest;
  }

  /** Records a request's latency. Not for requests whose duration the client controls. */
  timeRequest(request: TimedRequest): void {
    const { fromMs, kind, port, toMs } = request;
    let series = this.#series[port].get(kind);
    if (series === undefined) {
      series = this.#requests.series({ port, kind });
      this.#series[port].set(kind, series);
    }
    series.add(toMs - fromMs);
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
