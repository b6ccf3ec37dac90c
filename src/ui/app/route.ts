/**
 * Hash-based routing, as in `#/keys?prefix=users/`. A link holds everything that a view needs, and
 * the browser's back and forward buttons work.
 */
import { signal } from '@preact/signals';
import { askToDiscard, discardQuestion, leavingWarning } from './unsaved-work.ts';

export interface Route {
  /** Decoded path segments, such as `['learn', 'many']`. */
  readonly path: readonly string[];
  readonly query: URLSearchParams;
}

function currentRoute(): Route {
  const [path = '', query = ''] = location.hash.replace(/^#\/?/, '').split('?', 2);
  const parts = path.split('/').filter((part) => part !== '');
  return { path: parts.map(decoded), query: new URLSearchParams(query) };
}

/** Decodes a path segment, tolerating the lone `%` of a truncated or mistyped link. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export const route = signal<Route>(currentRoute());

let moves = 0;

/** Whether the user has navigated within the web UI since the page was loaded. */
export function hasMoved(): boolean {
  return moves > 0;
}

function follow(): void {
  moves += 1;
  route.value = currentRoute();
}

/** The address of the screen that is shown, while the user is asked whether to leave it. */
let shownUrl: string | undefined;

// Back and Forward cannot be prevented, so the screen stays as it is until the user has answered.
addEventListener('hashchange', ({ oldURL }) => {
  const [warning, url] = [leavingWarning(), shownUrl ?? oldURL];
  shownUrl = undefined;
  discardQuestion.value = undefined;
  if (warning === undefined) return follow();
  if (url === location.href) return;
  shownUrl = url;
  const stay = (): void => {
    shownUrl = undefined;
    history.pushState(null, '', url);
  };
  const leave = (): void => {
    shownUrl = undefined;
    follow();
  };
  askToDiscard({ warning, onDiscard: leave, onKeep: stay });
});

// A link is held back before it adds an entry to the browser's history.
addEventListener('click', (event) => {
  const { ctrlKey, defaultPrevented, metaKey, shiftKey, target } = event;
  const link = target instanceof Element ? target.closest('a[href^="#/"]') : null;
  const [warning, hash] = [leavingWarning(), link?.getAttribute('href') ?? location.hash];
  if (warning === undefined || hash === location.hash) return;
  if (defaultPrevented || ctrlKey || metaKey || shiftKey) return;
  event.preventDefault();
  const leave = (): void => {
    history.pushState(null, '', hash);
    follow();
  };
  askToDiscard({ warning, onDiscard: leave });
});

/** The `href` of a link within the web UI. */
export function linkTo(
  path: readonly string[],
  query: Readonly<Record<string, string>> = {},
): string {
  const search = new URLSearchParams(query).toString();
  return `#/${path.map(encodeURIComponent).join('/')}${search === '' ? '' : `?${search}`}`;
}

/** Goes to a route as if the page had been loaded there. */
export function restartRoute(
  path: readonly string[],
  query: Readonly<Record<string, string>>,
): void {
  moves = 0;
  replaceRoute(path, query);
}

/** Changes the URL without adding an entry to the browser's history. */
export function replaceRoute(
  path: readonly string[],
  query: Readonly<Record<string, string>>,
): void {
  history.replaceState(null, '', linkTo(path, query));
  route.value = currentRoute();
}
