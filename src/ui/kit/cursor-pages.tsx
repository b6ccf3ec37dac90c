/** Previous and next buttons for cursor pagination. They stay mounted, so they keep the focus. */
import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';

const TEXT = texts(
  { previous: 'Previous page', next: 'Next page' },
  { previous: '上一页', next: '下一页' },
);

interface CursorPagesProps {
  /** Stack of the pagination cursors that led to the current page. Empty on the first page. */
  readonly cursors: Signal<readonly string[]>;
  readonly next: string | null | undefined;
}

export function CursorPages({ cursors, next }: CursorPagesProps): JSX.Element | null {
  const isFirst = cursors.value.length === 0;
  const hasNext = typeof next === 'string' && next !== cursors.value.at(-1);
  // Hide the buttons only if the user has never changed page. An empty cursor list is not enough:
  // after going back, the last page (with no next cursor) briefly stays on screen.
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

/** The initial cursor list, before the user has changed page. */
export const FIRST_PAGE: readonly string[] = [];
