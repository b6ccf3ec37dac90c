/** The buttons of a list that the server pages by cursors. They stay in place, and keep the focus. */
import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';

const TEXT = texts(
  { previous: 'Previous page', next: 'Next page' },
  { previous: '上一页', next: '下一页' },
);

interface CursorPagesProps {
  /** Those of the pages after the first, up to the one that is shown. */
  readonly cursors: Signal<readonly string[]>;
  readonly next: string | null | undefined;
}

export function CursorPages({ cursors, next }: CursorPagesProps): JSX.Element | null {
  const isFirst = cursors.value.length === 0;
  const hasNext = typeof next === 'string' && next !== cursors.value.at(-1);
  // The last page is still on the screen for a moment after the reader has gone back from it.
  if (cursors.value === FIRST_PAGE && !hasNext) return null;
  const showNext = (): void => {
    if (hasNext) cursors.value = [...cursors.value, next];
  };
  return (
    <div class="row buttons">
      <button
        type="button"
        aria-disabled={isFirst}
        onClick={() => (cursors.value = cursors.value.slice(0, -1))}
      >
        {TEXT.value.previous}
      </button>
      <button type="button" aria-disabled={!hasNext} onClick={showNext}>
        {TEXT.value.next}
      </button>
    </div>
  );
}

/** The cursors of a list whose pages the reader has not turned. */
export const FIRST_PAGE: readonly string[] = [];
