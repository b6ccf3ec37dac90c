/** Helpers for animating only while on screen, and for honouring `prefers-reduced-motion`. */
import { signal } from '@preact/signals';
import type { RefObject } from 'preact';
import { useEffect, useRef } from 'preact/hooks';

const query = matchMedia('(prefers-reduced-motion: reduce)');
export const isStill = signal(query.matches);
query.addEventListener('change', () => {
  isStill.value = query.matches;
});

/**
 * Calls `onChange` when the element enters or leaves the viewport. The top and bottom
 * `marginPercent` of the viewport do not count.
 */
export function useInView<Shown extends Element>(
  marginPercent: number,
  onChange: (isInView: boolean) => void,
): RefObject<Shown | null> {
  const element = useRef<Shown>(null);
  useEffect(() => {
    const observer = new IntersectionObserver(
      (entries) => onChange(entries.at(-1)?.isIntersecting === true),
      { rootMargin: `${-marginPercent}% 0px` },
    );
    if (element.current !== null) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return element;
}

/** Calls `onFrame` on each animation frame with the elapsed time. Returns a cancel function. */
export function eachFrame(onFrame: (elapsedMs: number) => void): () => void {
  let lastMs: number | undefined;
  const paint = (nowMs: number): void => {
    request = requestAnimationFrame(paint);
    const elapsedMs = nowMs - (lastMs ?? nowMs);
    lastMs = nowMs;
    onFrame(elapsedMs);
  };
  let request = requestAnimationFrame(paint);
  return () => cancelAnimationFrame(request);
}
