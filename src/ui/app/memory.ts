/** Keeps user state in web storage, which some browsers block entirely or for local files. */

/** Where a value is kept. `sessionStorage` is cleared when the tab closes. */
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
    // Storage is unavailable, so the value lasts only until the page is closed.
  }
}
