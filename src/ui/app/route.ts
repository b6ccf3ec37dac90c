/**
 * Where the reader is: the fragment of the address, as in `#/keys?prefix=users/`. So a link holds
 * everything that a view needs, and the browser's buttons work.
 */
import { signal } from '@preact/signals';

export interface Route {
  /** Between the slashes, decoded: `['learn', 'many']`. */
  readonly path: readonly string[];
  readonly query: URLSearchParams;
}

function currentRoute(): Route {
  const [path = '', query = ''] = location.hash.replace(/^#\/?/, '').split('?', 2);
  const parts = path.split('/').filter((part) => part !== '');
  return { path: parts.map(decoded), query: new URLSearchParams(query) };
}

/** A link that somebody cut or typed may have a lone `%`. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export const route = signal<Route>(currentRoute());

let moves = 0;

/** Whether the reader has followed a link since the page was loaded. */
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

/** Changes the address without a new entry in the browser's history. */
export function replaceRoute(
  path: readonly string[],
  query: Readonly<Record<string, string>>,
): void {
  history.replaceState(null, '', linkTo(path, query));
  route.value = currentRoute();
}
