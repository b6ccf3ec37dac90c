/** The published run of the benchmark, whose rows later runs can replace. */
import { readFileSync } from 'node:fs';
import { UsageError } from '../../src/process/exit-status.ts';
import type { Measure } from './options.ts';
import type { Report } from './report.ts';

export interface SavedRun extends Report {
  /** The later runs, each with the rows that it has replaced or added. */
  readonly updates?: readonly Update[];
}

interface Update extends Pick<Report, 'environment' | 'options'> {
  readonly rows: readonly string[];
}

const REPLACEABLE: readonly Measure[] = [
  'daily',
  'zones',
  'distance',
  'wear',
  'load',
  'idle',
  'calm',
  'catch-up',
];

export function readRun(file: string): SavedRun {
  // JSON stores NaN as null.
  return JSON.parse(readFileSync(file, 'utf8'), (_, value: unknown) => value ?? Number.NaN);
}

/** A row is replaced for both systems at once, so that each ratio comes from one run. */
export function withRowsOf(saved: SavedRun, later: Report): SavedRun {
  refuseUnlike(saved, later);
  const rows = new Set<string>();
  const merge = <Item>(
    itemsOf: (report: Report) => readonly Item[] | undefined,
    rowOf: (item: Item) => string,
  ): Item[] => {
    const [old = [], fresh = []] = [saved, later].map(itemsOf);
    for (const item of fresh) rows.add(rowOf(item));
    return [...new Set([...old, ...fresh].map(rowOf))].flatMap((row) =>
      (rows.has(row) ? fresh : old).filter((item) => rowOf(item) === row),
    );
  };
  const merged = {
    daily: merge(
      ({ daily }) => daily,
      ({ row }) => `daily: ${row}`,
    ),
    distance: merge(
      ({ distance }) => distance,
      ({ row }) => `distance: ${row}`,
    ),
    wear: merge(
      ({ wear }) => wear,
      ({ row }) => `wear: ${row}`,
    ),
    samples: merge(
      ({ samples }) => samples,
      ({ row }) => `load: ${row}`,
    ),
    idle: merge(
      ({ idle }) => idle,
      () => 'idle',
    ),
    calm: merge(
      ({ calm }) => calm,
      ({ part }) => `calm: ${part}`,
    ),
    catchUps: merge(
      ({ catchUps }) => catchUps,
      ({ part }) => `catch-up: ${part}`,
    ),
  };
  const costs = merge(
    ({ zones }) => zones?.costs,
    ({ row }) => `zones: ${row}`,
  );
  const link = (later.zones ?? saved.zones)?.link;
  if (rows.size === 0) throw new UsageError('--publish: a report has no rows. Measure it again.');
  const update = { environment: later.environment, options: later.options, rows: [...rows] };
  return {
    ...saved,
    ...merged,
    ...(link && { zones: { costs, link } }),
    updates: [...(saved.updates ?? []), update],
  };
}

function refuseUnlike(saved: Report, later: Report): void {
  const other = later.options.measures.find((one) => !REPLACEABLE.includes(one));
  if (other !== undefined)
    throw new UsageError(`--publish takes only reports of ${REPLACEABLE.join(', ')}, not ${other}`);
  const found = conditionsOf(later);
  for (const [name, value] of Object.entries(conditionsOf(saved))) {
    if (found[name] === value) continue;
    throw new UsageError(
      `--publish: a report has ${name} ${found[name]}, but the published run has ${value}`,
      'Measure under the same conditions, or repeat the whole run.',
    );
  }
}

/** What the manual states once for all rows. */
function conditionsOf({ environment, options }: Report): Readonly<Record<string, string | number>> {
  const { cores, etcd = 'none', node, processor } = environment;
  const { against = 'etcd', keys, missedValueBytes, replicas, roundTripMs, valueBytes } = options;
  const systems = options.systems.toSorted().join(',');
  const sizes = {
    keys,
    valueBytes,
    missedValueBytes,
    replicas,
    roundTripMs,
    warmUp: options.warmUp,
  };
  return { processor, cores, node, etcd, against, systems, ...sizes };
}
