/** Shows a diff between two versions of a value. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { texts } from '../app/language.ts';
import { diffOf, type DiffRow, type Version } from './diff-rows.ts';
import { isSameBytes } from './value-text.ts';

const TEXT = texts(
  {
    same: 'The values are the same.',
    formatted: 'Both are shown formatted.',
    type: 'Content type:',
    gap: {
      same: (lines: number) => `${lines} unchanged lines`,
      removed: (lines: number) => `${lines} more removed`,
      added: (lines: number) => `${lines} more added`,
    },
  },
  {
    same: '两者的值相同。',
    formatted: 'JSON 已格式化显示。',
    type: '内容类型：',
    gap: {
      same: (lines: number) => `${lines} 行未改动`,
      removed: (lines: number) => `另删除 ${lines} 行`,
      added: (lines: number) => `另新增 ${lines} 行`,
    },
  },
);

interface ValueDiffProps {
  readonly before: Version;
  readonly after: Version;
  readonly labels: readonly [before: string, after: string];
}

export function ValueDiff({ after, before, labels }: ValueDiffProps): JSX.Element {
  const text = TEXT.value;
  const diff = useMemo(
    () => (isSameBytes(before.bytes, after.bytes) ? undefined : diffOf(before, after)),
    [before, after],
  );
  return (
    <figure class="keys-diff">
      <figcaption class="row fine">
        <span class="keys-removed">{labels[0]}</span>
        <span class="keys-added">{labels[1]}</span>
        <span class="dim">
          {diff === undefined ? text.same : diff.form === 'json' && text.formatted}
        </span>
      </figcaption>
      {diff !== undefined && (
        <pre tabIndex={0} class={`keys-diff-${diff.form}`}>
          {diff.rows.map((row, at) => (
            <Row key={at} row={row} />
          ))}
        </pre>
      )}
      {before.contentType !== after.contentType && (
        <p class="fine">
          {text.type} <code>{before.contentType}</code> → <code>{after.contentType}</code>
        </p>
      )}
    </figure>
  );
}

function Row({ row }: { readonly row: DiffRow }): JSX.Element {
  if (row.type === 'gap') return <span class="dim">⋯ {TEXT.value.gap[row.of](row.lines)}</span>;
  const [start, changed, end] = row.parts;
  const Line = ({ same: 'span', removed: 'del', added: 'ins' } as const)[row.type];
  return (
    <Line class={`keys-${row.type}`}>
      {start}
      {changed !== '' && <mark>{changed}</mark>}
      {end}
    </Line>
  );
}
