/** The main table: Synod beside its rival, under each load. */
import { median } from './latency.ts';
import { table } from './markdown.ts';
import { ratiosOf, type Sample, samplesOf } from './rounds.ts';
import { LINES, linesNamed } from './rows.ts';

export const API_LABELS = { grpc: 'gRPC', v1: '`/v1`', json: 'JSON' } as const;
const CEILING_ROWS = ['put-1', 'put-64', 'get-1', 'get-64'];
const US_PER_S = 1_000_000;

export function loadText(samples: readonly Sample[], own: string, rival: string): string {
  const header = ['', 'API', own, rival, 'ratio (spread)'];
  header.push(`CPU time: ${own}`, rival, `p50 / p99: ${own}`, rival, 'generator');
  const rows = LINES.flatMap(({ api, row }) => {
    const pair = samplesOf(samples, row.name, api);
    const isMeasured = samples.some((one) => one.row === row.name && one.api === api);
    const hasOwn = pair.own.length > 0 || samples.every(({ isRival }) => isRival);
    if (!isMeasured || !hasOwn) return [];
    const both = (text: (some: readonly Sample[]) => string): readonly string[] =>
      [pair.own, pair.rival].map((some) => (some.length === 0 ? '-' : text(some)));
    const failures = [...pair.own, ...pair.rival].reduce((sum, one) => sum + one.failures, 0);
    return [
      [
        row.label + (failures === 0 ? '' : ` (${failures} FAILED)`),
        API_LABELS[api],
        ...both((some) => `${figureText(medianOf(some, 'perSecond'))}/s`),
        spreadText(ratiosOf(pair, 'perSecond')),
        ...both((some) => `${figureText(medianOf(some, 'allUs'))} µs`),
        ...both(latencyText),
        `${both((some) => figureText(medianOf(some, 'generatorUs'))).join(', ')} µs`,
      ],
    ];
  });
  return [table(header, rows), ...ceilingText(samples)].join('\n\n');
}

/** Empty unless the main thread was measured in one of its rows. */
function ceilingText(samples: readonly Sample[]): readonly string[] {
  const rows = linesNamed(CEILING_ROWS).flatMap(({ api, row }) => {
    const { own } = samplesOf(samples, row.name, api);
    const us = median(own.flatMap(({ mainThreadUs }) => mainThreadUs ?? []));
    if (Number.isNaN(us)) return [];
    // One client waits for each response, so it cannot keep the thread busy.
    const ceiling = row.clients === 1 ? '-' : `${figureText(US_PER_S / us)}/s`;
    return [[row.label, API_LABELS[api], `${figureText(us)} µs`, ceiling]];
  });
  const header = ["Synod's leader", 'API', 'main thread', 'ceiling with many cores'];
  return rows.length === 0 ? [] : [table(header, rows)];
}

/** The median, the lowest and the highest. */
export function spreadText(ratios: readonly number[]): string {
  if (ratios.length === 0) return '-';
  const [least, most] = [Math.min(...ratios), Math.max(...ratios)];
  return `${ratioText(median(ratios))} (${ratioText(least)} to ${ratioText(most)})`;
}

/** Two decimals, and more for a small ratio, which would otherwise read as 0.00. */
export function ratioText(ratio: number): string {
  return ratio < 0.1 ? ratio.toPrecision(2) : ratio.toFixed(2);
}

function latencyText(samples: readonly Sample[]): string {
  const [p50Ms, p99Ms] = [medianOf(samples, 'p50Ms'), medianOf(samples, 'p99Ms')];
  return Number.isNaN(p50Ms) ? '-' : `${figureText(p50Ms)} / ${figureText(p99Ms)} ms`;
}

function medianOf(
  samples: readonly Sample[],
  figure: 'perSecond' | 'allUs' | 'generatorUs' | 'p50Ms' | 'p99Ms',
): number {
  return median(samples.map((one) => one[figure]));
}

export function figureText(figure: number): string {
  return figure < 10 ? figure.toFixed(1) : Math.round(figure).toLocaleString('en-US');
}
