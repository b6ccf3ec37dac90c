/** Loads the server and starts a replica. Importing this file loads none of the server's code. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import type { Flag } from '../config/flags.ts';
import { enableCompileCache, flushCompileCacheSoon } from './compile-cache.ts';
import { ignoreEarlyReloads, keepDebuggerClosed } from './early-signals.ts';
import { endOnSignalsIfFirst } from './first-process.ts';

/** Options for a replica launched by `startReplica`: inline settings and a readiness callback. */
export interface Embedding {
  readonly settings: Record<string, unknown>;
  /** Called once all ports are listening. */
  readonly onListening: () => void;
}

type RunReplica = (flags: readonly Flag[], embedding?: Embedding) => Promise<void>;

/** Loads the server and runs a replica. */
export async function startServer(flags: readonly Flag[], embedding?: Embedding): Promise<void> {
  refuseWindows();
  keepDebuggerClosed();
  ignoreEarlyReloads();
  endOnSignalsIfFirst();
  enableCompileCache();
  const { runReplica } = await loadServer();
  void runReplica(flags, embedding);
  flushCompileCacheSoon();
}

/** Exits on Windows, because a replica needs signals, Unix sockets and directory fsync. */
export function refuseWindows(): void {
  if (process.platform !== 'win32') return;
  process.stderr.write(
    'A replica of Synod does not run on Windows itself: use WSL (wsl --install).\n',
  );
  process.exit(1);
}

/** Loads the server's bundle for speed, or the tsc output if there is none (mutation tests). */
async function loadServer(): Promise<{ runReplica: RunReplica }> {
  const bundle = fileURLToPath(new URL('../../bundle/replica-process.js', import.meta.url));
  if (existsSync(bundle)) return createRequire(import.meta.url)(bundle);
  process.setSourceMapsEnabled(true);
  return import(new URL('../replica-process.js', import.meta.url).href);
}
