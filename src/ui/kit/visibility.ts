/**
 * Stops streams and polls while the tab is hidden. Over HTTP/1.1, a browser opens at most six
 * connections to a server for all its tabs together, so six streams block every other request.
 */
import { Cutoff } from '../../client/cutoff.ts';

/**
 * Starts `work` whenever the tab becomes visible, and aborts its signal when the tab is hidden. To
 * miss nothing, `work` reads the current state first, and watches from that revision. Settles as
 * `work` does if it ends by itself, and resolves when `ending` is aborted.
 */
export async function whileVisible(
  ending: AbortSignal,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  while (!ending.aborted) {
    const period = new Cutoff(ending);
    const { signal } = period;
    document.addEventListener('visibilitychange', () => period.end(), { signal });
    try {
      await period.race(document.hidden ? new Promise(() => undefined) : work(signal));
      if (!signal.aborted) return;
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      period.end();
    }
  }
}
