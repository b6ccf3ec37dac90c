/**
 * Lists a diagram's events as text, each beside its row. If `onSelect` is set, each row is a button
 * with a roving tabindex: Tab reaches the current row, and the arrow keys move between rows.
 */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import type { DrawnEvent } from './drawing.ts';
import type { Layout, PlacedRow } from './layout.ts';
import { spokenSentence } from './spoken.ts';

const TEXT = texts(
  {
    message: (text: string, from: string, to: string) => `${text} from ${from} to ${to}`,
    refused: 'refused',
    lost: 'lost',
    'under way': 'under way',
  },
  {
    message: (text: string, from: string, to: string) => `${from} 发给 ${to}：${text}`,
    refused: '被拒绝',
    lost: '丢失',
    'under way': '在途',
  },
);

interface EventListProps {
  readonly label: string;
  readonly layout: Layout;
  readonly selectableRows: number;
  readonly current: number | undefined;
  readonly onSelect: ((row: number) => void) | undefined;
}

export function EventList(props: EventListProps): JSX.Element {
  const { current, label, layout, onSelect, selectableRows } = props;
  const tabStop = current ?? 0;
  return (
    <ol class="lanes-events" aria-label={label} onKeyDown={moveFocus}>
      {layout.rows.map((row, index) => (
        <li key={index} style={{ top: `${row.top}px`, height: `${row.height}px` }}>
          {onSelect === undefined || index >= selectableRows ? (
            <EventText row={row} />
          ) : (
            <button
              type="button"
              tabIndex={index === tabStop ? 0 : -1}
              aria-current={index === current ? 'step' : undefined}
              onClick={() => onSelect(index)}
            >
              <EventText row={row} />
            </button>
          )}
        </li>
      ))}
    </ol>
  );
}

function moveFocus(event: KeyboardEvent): void {
  const { key, target } = event;
  if (!(target instanceof Element) || (key !== 'ArrowUp' && key !== 'ArrowDown')) return;
  const row = target.closest('li');
  const next = key === 'ArrowUp' ? row?.previousElementSibling : row?.nextElementSibling;
  const button = next?.querySelector('button');
  if (!button) return;
  event.preventDefault();
  button.focus();
}

/** Shows an event's effects beside the diagram. The message text is for screen readers only. */
function EventText({ row: { event } }: { readonly row: PlacedRow }): JSX.Element {
  const facts = event.facts?.join('; ');
  return (
    <>
      <span class="lanes-spoken">{spoken(event)}</span>
      <span class="lanes-facts" title={facts}>
        <span>{facts}</span>
      </span>
    </>
  );
}

function spoken(event: DrawnEvent): string {
  const { end, from, mark, on, reason, text, time } = event;
  const words = TEXT.value;
  return spokenSentence([
    time,
    from === undefined ? text : words.message(text, from, on),
    end === undefined ? undefined : words[end],
    end !== undefined && reason === words[end] ? undefined : reason,
    mark?.text,
  ]);
}
