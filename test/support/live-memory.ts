import { Session } from 'node:inspector/promises';

/** The size of this process's buffers after a full garbage collection. */
export async function liveBufferBytes(): Promise<number> {
  const inspector = new Session();
  inspector.connect();
  await inspector.post('HeapProfiler.collectGarbage');
  inspector.disconnect();
  return process.memoryUsage().arrayBuffers;
}
