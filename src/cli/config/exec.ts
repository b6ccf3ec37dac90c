/** `synod exec`: runs a program with prefixes as its environment, and restarts it when they change. */
import { isDeepStrictEqual } from 'node:util';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import type { Call } from '../command-tree.ts';
import { withPrograms } from '../coordination/run-program.ts';
import { Follower, type FollowOptions } from './follower.ts';
import { MAX_VARIABLE_BYTES, variablesOf } from './names.ts';

/** macOS allows 1 MiB for all variables, and Linux usually 2. */
const MAX_TOTAL_BYTES = process.platform === 'linux' ? 1_900_000 : 950_000;
const BYTES_BESIDE_VARIABLE = 10;

export function exec({
  options,
  program,
  session,
}: Call<FollowOptions & { readonly restart?: boolean }>): Promise<number> {
  if (program.length === 0)
    throw new UsageError('the command is missing, as in:  synod exec --prefix app/ -- ./server');
  const follower = new Follower(session, options);
  const read = async () => {
    const keys = await follower.read();
    return { revision: keys.revision, variables: fitting(variablesOf(keys, options)) };
  };
  return withPrograms(session.out, async (run) => {
    const start = async (variables: ReadonlyMap<string, string>, lost: AbortSignal) =>
      run({ words: program, environment: Object.fromEntries(variables), lost, isService: true });
    const [ended, never] = [new AbortController(), new AbortController().signal];
    if (options.restart !== true) return (await start((await read()).variables, never)).status;
    let current:
      | { variables: ReadonlyMap<string, string>; stop: AbortController; status: Promise<number> }
      | undefined;
    const attempt = async (): Promise<void> => {
      const { revision, variables } = await read();
      if (ended.signal.aborted || isDeepStrictEqual(variables, current?.variables)) return;
      if (current !== undefined) {
        session.out.note(`restarting the command for revision ${revision}`);
        current.stop.abort();
        await current.status;
        if (ended.signal.aborted) return;
      }
      const stop = new AbortController();
      const ran = start(variables, stop.signal);
      // Only a restart keeps this command alive beyond its program.
      ran.then(
        ({ endedBy }) => (stop.signal.aborted && endedBy === undefined) || ended.abort(),
        () => ended.abort(),
      );
      current = { variables, stop, status: ran.then(({ status }) => status) };
      current.status.catch(() => undefined);
    };
    const stays = (): string =>
      current === undefined ? 'the command has not started yet' : 'the command keeps its variables';
    await follower.follow(attempt, stays, ended.signal);
    return current?.status ?? EXIT.failed;
  });
}

/** Checked before the running program is stopped, because the next one could not start. */
function fitting(variables: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  let total = 0;
  for (const [name, text] of variables) {
    const bytes = Buffer.byteLength(name + text) + BYTES_BESIDE_VARIABLE;
    total += bytes;
    if (bytes <= MAX_VARIABLE_BYTES && total <= MAX_TOTAL_BYTES) continue;
    const what = total > MAX_TOTAL_BYTES ? 'the keys are' : `${name} is`;
    throw new CommandError(EXIT.failed, `${what} too large for the environment of a program`, [
      'write files instead:  synod render',
    ]);
  }
  return variables;
}
