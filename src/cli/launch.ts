/** Every entry into the CLI. `npm run build` bundles the rest of it into `dist/cli`. */
import { cachedRequire } from '../process/cached-require.ts';
import { keepDebuggerClosed } from '../process/debugger-signal.ts';
import type * as Start from './start.ts';

const { fileURLToPath } = process.getBuiltinModule('url');
const DIST = fileURLToPath(new URL('../..', import.meta.url));

/** The files in `aliases` name the command for which they stand in a checkout. */
export function launchCli(alias?: string): void {
  keepDebuggerClosed();
  const load = cachedRequire(`${DIST}cli`, `${DIST}compile-cache`);
  const { startCli }: typeof Start = load('./start.cjs');
  void startCli(alias);
}
