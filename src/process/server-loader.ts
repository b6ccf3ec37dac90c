/**
 * Loads the server and starts a replica. `npm run build` bundles the server into one file, which
 * loads three times as fast as its 500 modules. If the bundle is missing, as in a build with a
 * planted bug, the individual modules are loaded instead.
 *
 * This file has no imports. Importing `node:http` or `node:fs` from an ES module loads all their
 * exports, such as the WebSocket client, which takes 0.1 s. `require` does not, so the bundle is
 * CommonJS.
 */
const { existsSync } = process.getBuiltinModule('fs');
const { fileURLToPath } = process.getBuiltinModule('url');

/** Delay before flushing the compile cache. By then all startup code has been compiled. */
const FLUSH_MS = 3_000;

/** Options for a replica launched by `startReplica`: inline settings and a readiness callback. */
export interface Embedding {
  readonly settings: Record<string, unknown>;
  /** Called once all ports are listening. */
  readonly onListening: () => void;
}

type RunReplica = (argv: readonly string[], embedding?: Embedding) => Promise<void>;

/** Loads the server and runs a replica with the command-line flags in `argv`. */
export async function startServer(argv: readonly string[], embedding?: Embedding): Promise<void> {
  refuseWindows();
  // Ignore SIGUSR1 before the slow load of the server (see debugger-signal.ts).
  process.on('SIGUSR1', () => undefined);
  useCompileCache();
  const { runReplica } = await loadServer();
  void runReplica(argv, embedding);
  // Flush the compile cache early: Node writes it at exit, which a killed process never reaches.
  const nodeModule = process.getBuiltinModule('module');
  const flush = 'flushCompileCache' in nodeModule ? nodeModule.flushCompileCache : undefined;
  if (typeof flush === 'function') setTimeout(() => void flush(), FLUSH_MS).unref();
}

/** A replica relies on signals, on Unix sockets, and on syncing directories. */
export function refuseWindows(): void {
  if (process.platform !== 'win32') return;
  process.stderr.write(
    'A replica of Synod does not run on Windows itself: use WSL (wsl --install).\n',
  );
  process.exit(1);
}

/** Enables the compile cache (absent in Node 20). Other users must not be able to write to it. */
function useCompileCache(): void {
  const nodeModule = process.getBuiltinModule('module');
  if ('enableCompileCache' in nodeModule && typeof nodeModule.enableCompileCache === 'function') {
    nodeModule.enableCompileCache(fileURLToPath(new URL('../../compile-cache', import.meta.url)));
  }
}

async function loadServer(): Promise<{ runReplica: RunReplica }> {
  const bundle = fileURLToPath(new URL('../../bundle/replica-process.js', import.meta.url));
  if (existsSync(bundle))
    return process.getBuiltinModule('module').createRequire(import.meta.url)(bundle);
  // Enable source maps before loading the modules, so that stack traces show TypeScript files.
  process.setSourceMapsEnabled(true);
  return import(new URL('../replica-process.js', import.meta.url).href);
}
