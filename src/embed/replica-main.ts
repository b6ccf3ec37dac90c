/** The process of `startReplica`. Its argument has the settings. */
import { startServer } from '../process/server-loader.ts';

await startServer([], {
  settings: JSON.parse(process.argv[2] ?? ''),
  onListening() {
    // The program may have ended before the replica could notice.
    if (process.connected) process.send?.('listening', undefined, undefined, () => undefined);
    else process.kill(process.pid, 'SIGTERM');
  },
});
