/** etcd's Watch service. */
import type { Handlers } from '../handlers.ts';
import type { WatchTotals } from './watch-output.ts';
import { WatchStream } from './watch-stream.ts';

export function watchService(): Handlers {
  const totals: WatchTotals = { watches: 0 };
  return { Watch: (call) => new WatchStream(call, totals) };
}
