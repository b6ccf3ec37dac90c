/**
 * Loads the server, and starts a replica. `npm run build` puts the whole server into one file, which
 * loads in a third of the time that its 500 modules take. Without that file, as in a copy of the
 * build with a planted bug, this runs the modules themselves.
 *
 * Nothing is imported here. An ES module that imports `node:http` or `node:fs` makes Node load all
 * that these offer, such as a client for WebSockets, which takes a tenth of a second. `require`
 * does not, so the one file is a CommonJS module.
 */
const { existsSync } = process.getBuiltinModule('fs');
const { fileURLToPath } = process.getBuiltinModule('url');

/** Delay before flushing the compile cache. By then all startup code has been compiled. */
const FLUSH_MS = 3_000;

/** What `startReplica` gives a replica in place of a configuration file and a log to watch. */
export interface Embedding {
  readonly settings: Record<string, unknown>;
  /** Called once all ports are listening. */
  readonly onListening: () => void;
}

type RunReplica = (argv: readonly string[], embedding?: Embedding) => Promise<void>;

/** `argv` has the flags of the replica. */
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
  // Stack traces name the TypeScript files. This has to come before the files are loaded.
  process.setSourceMapsEnabled(true);
  return import(new URL('../replica-process.js', import.meta.url).href);
}
