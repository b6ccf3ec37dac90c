import nodeModule from 'node:module';
import { fileURLToPath } from 'node:url';

/** Delay before saving the compile cache. By then a replica has loaded all its modules. */
const FLUSH_MS = 3_000;

/** Turns on Node's compile cache for the modules loaded from now on. Node 20 has none. */
export function enableCompileCache(): void {
  if ('enableCompileCache' in nodeModule && typeof nodeModule.enableCompileCache === 'function') {
    // Avoid the default cache directory under /tmp, where another user could plant code.
    nodeModule.enableCompileCache(fileURLToPath(new URL('../../compile-cache', import.meta.url)));
  }
}

/** Saves the compile cache early. Node saves it at exit, which a killed process never reaches. */
export function flushCompileCacheSoon(): void {
  const flush = 'flushCompileCache' in nodeModule ? nodeModule.flushCompileCache : undefined;
  if (typeof flush === 'function') setTimeout(() => void flush(), FLUSH_MS).unref();
}
