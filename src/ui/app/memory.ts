/** What the web UI remembers about a reader. Some browsers allow that to no page, or to no file. */

/** `sessionStorage` ends with the tab. */
type Store = 'localStorage' | 'sessionStorage';

export function recall(name: string, store: Store = 'localStorage'): string | undefined {
  try {
    return window[store].getItem(`synod-${name}`) ?? undefined;
  } catch {
    return undefined;
  }
}

export function remember(name: string, value: string, store: Store = 'localStorage'): void {
  try {
    window[store].setItem(`synod-${name}`, value);
  } catch {
    // The choice lasts until the page is closed.
  }
}
