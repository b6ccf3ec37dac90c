/** The launcher shared by all CLI entry points. The build bundles the rest into `dist/cli`. */
import { cachedRequire } from '../process/cached-require.ts';
import { keepDebuggerClosed } from '../process/debugger-signal.ts';
import type * as Start from './start.ts';

const { fileURLToPath } = process.getBuiltinModule('url');
const DIST = fileURLToPath(new URL('../..', import.meta.url));

/** Starts the CLI. The checkout scripts in `aliases` pass the command that they stand for. */
export function launchCli(alias?: string): void {
  keepDebuggerClosed();
  const load = cachedRequire(`${DIST}cli`, `${DIST}compile-cache`);
  const { startCli }: typeof Start = load('./start.cjs');
  void startCli(alias);
}
