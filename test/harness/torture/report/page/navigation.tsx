/** Moves through the run with buttons, keys and links, and describes the selected operation. */
import type { JSX } from 'preact';
import { Facts } from './elements.tsx';
import { beginningIn, operationAt, type Row } from './run.ts';
import { clockText, countText, durationText, operationFacts, operationText } from './texts.ts';
import type { View } from './view.ts';

const ZOOM = 1.6;
const PAN = 0.25;
/** How much to show for a link to a fault: a multiple of its duration, with some margin at least. */
const AROUND_FAULT = 1.5;
const MIN_MARGINS_US = 400_000;

interface Action {
  /** As in `KeyboardEvent.key`. */
  readonly keys: readonly string[];
  readonly title: string;
  readonly run: (view: View) => void;
}

const ACTIONS = {
  earlier: action('Earlier', ['ArrowLeft'], (view) => view.pan(-view.lengthUs * PAN)),
  later: action('Later', ['ArrowRight'], (view) => view.pan(view.lengthUs * PAN)),
  zoomIn: action('Zoom in', ['+', '='], (view) => view.zoom(1 / ZOOM)),
  zoomOut: action('Zoom out', ['-'], (view) => view.zoom(ZOOM)),
  whole: action('Whole run', ['0', 'Home'], (view) => view.zoom(Infinity)),
  up: action('The process above', ['ArrowUp'], (view) => view.stepRow(-1)),
  down: action('The process below', ['ArrowDown'], (view) => view.stepRow(1)),
  previous: action('The previous operation of this process', ['p'], (view) => view.step(-1)),
  next: action('The next operation of this process', ['n'], (view) => view.step(1)),
  error: action('The next failed or unknown operation', ['e'], (view) => view.stepToError()),
  none: action('Select none', ['Escape'], (view) => (view.selected.value = undefined)),
};

function action(title: string, keys: readonly string[], run: Action['run']): Action {
  return { title, keys, run };
}

function button(view: View, { title, keys, run }: Action, text: string): JSX.Element {
  return (
    <button aria-label={title} title={`${title} (${keys[0]})`} onClick={() => run(view)}>
      {text}
    </button>
  );
}

export function Tools({ view }: { readonly view: View }): JSX.Element {
  const { fromUs, toUs } = view.span.value;
  const [from, to] = [fromUs, toUs].map((us) => clockText(us, view.lengthUs / 1000));
  const { length } = beginningIn(view.run.operations, { fromUs, toUs: toUs + 1 });
  return (
    <div class="line">
      {button(view, ACTIONS.earlier, '←')}
      {button(view, ACTIONS.later, '→')}
      {button(view, ACTIONS.zoomIn, '+')}
      {button(view, ACTIONS.zoomOut, '−')}
      {button(view, ACTIONS.whole, 'Whole run')}
      <output id="span" class="muted">
        {from} – {to} ({durationText(view.lengthUs)}), {countText(length)} operations
      </output>
    </div>
  );
}

export function Help(): JSX.Element {
  return (
    <details class="help">
      <summary>How to move</summary>
      <p>
        Drag to move. Drag with Shift to zoom into a span. Use the wheel with Ctrl to zoom. After a
        click on a chart, the wheel alone is enough, and these keys work:
      </p>
      <Facts facts={Object.values(ACTIONS).map(({ title, keys }) => [title, keys.join(' or ')])} />
    </details>
  );
}

export function Selected({ view }: { readonly view: View }): JSX.Element {
  const operation = view.selected.value;
  return (
    <aside id="selected" aria-live="polite" aria-label="Selected operation">
      {operation === undefined ? (
        <p class="muted">No operation selected. Click one.</p>
      ) : (
        <>
          <div class="line">
            {view.run.marked.has(operation) && <span class="badge failed">✕ finding</span>}
            <strong class="wide">{operationText(operation)}</strong>
            {button(view, ACTIONS.previous, '← previous')}
            {button(view, ACTIONS.next, 'next →')}
            <button onClick={() => view.zoomTo(operation)}>zoom here</button>
            {button(view, ACTIONS.none, '×')}
          </div>
          <Facts facts={operationFacts(operation)} />
        </>
      )}
    </aside>
  );
}

/** Keys work only while a chart has the focus. */
export function followKeys(view: View): void {
  document.addEventListener('keydown', (event) => {
    const isChart = document.activeElement?.matches('.chart') === true;
    const found = Object.values(ACTIONS).find(({ keys }) => keys.includes(event.key));
    if (!isChart || found === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    found.run(view);
  });
}

export function operationAddress(atUs: number, process: number | undefined): string {
  return process === undefined ? `#at=${atUs}` : `#at=${atUs}&process=${process}`;
}

/**
 * The address names an operation, `#at=US&process=P`, or a span, `#from=US&to=US`, so that it can be
 * shared. `scrollTo` brings a row of the timeline into sight, or its top.
 */
export function followAddress(view: View, scrollTo: (row?: Row) => void): void {
  const follow = (): void => {
    const parameters = new URLSearchParams(location.hash.slice(1));
    const number = (name: string): number | undefined => {
      const value = Number.parseFloat(parameters.get(name) ?? '');
      return Number.isFinite(value) ? value : undefined;
    };
    const [atUs, fromUs, toUs = view.run.endUs] = ['at', 'from', 'to'].map(number);
    const operation = atUs === undefined ? atUs : operationAt(view.run, atUs, number('process'));
    if (operation !== undefined) {
      view.zoomTo(operation);
      scrollTo(operation.row);
    } else if (fromUs !== undefined) {
      const us = toUs - fromUs;
      view.center(fromUs + us / 2, Math.max(us * AROUND_FAULT, us + MIN_MARGINS_US));
      scrollTo();
    }
  };
  follow();
  addEventListener('hashchange', follow);
  // A click on a link to the present address does not fire `hashchange`.
  addEventListener('click', ({ target }) => {
    if (target instanceof HTMLAnchorElement && target.hash === location.hash) follow();
  });
  view.selected.subscribe((operation) => {
    if (operation === undefined) return;
    history.replaceState(null, '', operationAddress(operation.beginUs, operation.row.process));
  });
}
