/** The child process behind `startReplica`. The settings arrive as a JSON argument. */
import { startServer } from '../process/server-loader.ts';

await startServer([], {
  settings: JSON.parse(process.argv[2] ?? ''),
  onListening() {
    // Shut down if the parent process already exited while the replica was starting.
    if (process.connected) process.send?.('listening', undefined, undefined, () => undefined);
    else process.kill(process.pid, 'SIGTERM');
  },
});
