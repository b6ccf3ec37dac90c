/** A list of labelled statistics. A missing value is shown as unknown, never as 0. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';

const TEXT = texts({ unknown: 'unknown' }, { unknown: '未知' });

export interface Figure {
  readonly name: string;
  readonly value: string | undefined;
  readonly warning?: string | undefined;
}

export function Figures({ figures }: { readonly figures: readonly Figure[] }): JSX.Element {
  return (
    <dl class="cluster-figures">
      {figures.map(({ name, value, warning }) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd class={value === undefined ? 'cluster-unknown' : undefined}>
            {value ?? TEXT.value.unknown}
            {warning !== undefined && <span class="badge warn">{warning}</span>}
          </dd>
        </div>
      ))}
    </dl>
  );
}

export function known(
  value: number | null | undefined,
  textOf: (value: number) => string,
): string | undefined {
  return typeof value === 'number' ? textOf(value) : undefined;
}

export function countText(count: number): string {
  return count.toLocaleString('en');
}
