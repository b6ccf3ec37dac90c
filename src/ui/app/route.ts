/**
 * Hash-based routing, as in `#/keys?prefix=users/`. A link holds everything that a view needs, and
 * the browser's back and forward buttons work.
 */
import { signal } from '@preact/signals';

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

addEventListener('hashchange', () => {
  moves += 1;
  route.value = currentRoute();
});

/** The `href` of a link within the web UI. */
export function linkTo(
  path: readonly string[],
  query: Readonly<Record<string, string>> = {},
): string {
  const search = new URLSearchParams(query).toString();
  return `#/${path.map(encodeURIComponent).join('/')}${search === '' ? '' : `?${search}`}`;
}

/** Changes the URL without adding an entry to the browser's history. */
export function replaceRoute(
  path: readonly string[],
  query: Readonly<Record<string, string>>,
): void {
  history.replaceState(null, '', linkTo(path, query));
  route.value = currentRoute();
}
