import { useEffect, useRef } from 'preact/hooks';

/** Debounce delay for URL updates, so that scrubbing does not hit the browser's rate limit. */
const ADDRESS_DELAY_MS = 150;

/** Keeps a story's link in the address bar. Bypasses the `route` signal, which would reopen it. */
export function useAddressBar(link: string): void {
  const written = useRef({ link, hash: location.hash });
  useEffect(() => {
    if (link === written.current.link) return undefined;
    const timer = setTimeout(() => {
      const hasLeft = location.hash !== written.current.hash;
      if (hasLeft) return;
      history.replaceState(null, '', link);
      written.current = { link, hash: location.hash };
    }, ADDRESS_DELAY_MS);
    return () => clearTimeout(timer);
  }, [link]);
}
