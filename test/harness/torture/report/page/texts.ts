/** Times, numbers, operations and faults in words. */
import type { FaultSpan } from '../payload.ts';
import type { Operation } from './run.ts';

export type Fact = readonly [name: string, text: string];

export function durationText(us: number): string {
  if (us < 1000) return `${Math.round(us)} µs`;
  if (us < 1e6) return `${Number((us / 1000).toPrecision(3))} ms`;
  if (us < 60e6) return `${Number((us / 1e6).toPrecision(3))} s`;
  return `${Math.floor(us / 60e6)} min ${Math.floor((us % 60e6) / 1e6)} s`;
}

/** For instance `1:02.345678`, with as many digits as steps of `stepUs` need. */
export function clockText(us: number, stepUs = 1): string {
  const digits = Math.min(Math.max(6 - Math.floor(Math.log10(stepUs)), 0), 6);
  const seconds = ((us % 60e6) / 1e6).toFixed(digits);
  return `${Math.floor(us / 60e6)}:${seconds.padStart(digits === 0 ? 2 : digits + 3, '0')}`;
}

export function countText(count: number): string {
  return count.toLocaleString('en-US', { maximumFractionDigits: count < 10 ? 1 : 0 });
}

export function faultDurationText({ beginUs, endUs }: FaultSpan): string {
  if (endUs === null) return 'until the end';
  return endUs === beginUs ? 'momentary' : durationText(endUs - beginUs);
}

/** `write x 12`, `read x → 12`. */
export function operationText({ call, key, value, result }: Operation): string {
  const parts = [call, key, value === 'null' ? '' : value, result && `→ ${result}`];
  return parts.filter((part) => part !== '').join(' ');
}

export function operationFacts(operation: Operation): readonly Fact[] {
  const { row, beginUs, endUs, outcome, call, key, value, result, error, replica } = operation;
  const outcomes = {
    ok: 'ok',
    failed: `failed: ${error === '' ? 'its condition did not hold' : 'it had no effect, and never will'}`,
    unknown: 'unknown: it may have taken effect, or still may',
    open: 'unknown: the run ended first',
  };
  const facts: readonly Fact[] = [
    ['Outcome', outcomes[outcome]],
    ['Process', `${row.process} (${row.workload})`],
    ['Call', call],
    ['Key', key],
    ['Replica asked', String(replica ?? 'not recorded')],
    ['Begin', clockText(beginUs)],
    ['End', outcome === 'open' ? 'none' : clockText(endUs)],
    ['Duration', durationText(endUs - beginUs)],
    ['Value', value],
    ['Result', result],
    ['Error', error],
  ];
  return facts.filter(([, text]) => text !== '');
}
