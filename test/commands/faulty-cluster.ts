/** A local cluster with functions that run `scripts/fault` and the stories on it. */
import { waitFor } from '../../src/dev/processes/wait.ts';
import { findLeader } from '../../src/dev/processes/replica-status.ts';
import {
  freeBasePort,
  LauncherProcess,
  makeFolder,
  runProgram,
  runScript,
} from '../processes/launcher.ts';

const LIMIT_MS = 30_000;
export const IDS = [1, 2, 3];

export async function startFaulty() {
  const folder = makeFolder();
  const port = await freeBasePort();
  const launcher = await new LauncherProcess(folder, '--port', String(port)).ready();
  const urlOf = (id: number) => `http://127.0.0.1:${port + 10 * (id - 1)}`;
  return {
    folder,
    launcher,
    urlOf,
    fault: (...args: readonly string[]) => runScript('fault', ...args, '--data', folder),
    story: (name: string) => runProgram(`scripts/stories/${name}.sh`, ['--data', folder]),
    put: async (id: number, value: string) =>
      (await fetch(`${urlOf(id)}/v1/kv/key`, { method: 'PUT', body: value })).status,
    leader: () => waitFor(() => findLeader(IDS.map(urlOf)), { what: 'leader', limitMs: LIMIT_MS }),
  };
}
