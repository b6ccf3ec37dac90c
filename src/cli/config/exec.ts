/** `synod exec`: runs a program with prefixes as its environment, and restarts it when they change. */
import { isDeepStrictEqual } from 'node:util';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import type { Call } from '../command-tree.ts';
import { withPrograms } from '../coordination/run-program.ts';
import { runCommand } from '../coordination/shell-command.ts';
import type { Change, Ran, Version } from '../coordination/supervisor.ts';
import { parseDuration, parseWait } from '../durations.ts';
import { Follower, type FollowOptions } from './follower.ts';
import { MAX_VARIABLE_BYTES, variablesOf } from './names.ts';

/** macOS allows 1 MiB for all variables, and Linux usually 2. */
const MAX_TOTAL_BYTES = process.platform === 'linux' ? 1_900_000 : 950_000;
const BYTES_BESIDE_VARIABLE = 10;

interface ExecOptions extends FollowOptions {
  readonly restart?: boolean;
  readonly spread?: string;
  readonly trial?: string;
  readonly grace: string;
  readonly check?: string;
  readonly commandTimeout: string;
}

export function exec({ options, program, session }: Call<ExecOptions>): Promise<number> {
  if (program.length === 0)
    throw new UsageError('the command is missing, as in:  synod exec --prefix app/ -- ./server');
  const idle = (['spread', 'trial'] as const).find((name) => options[name] !== undefined);
  if (idle !== undefined && options.restart !== true)
    throw new UsageError(`--${idle} has no effect without --restart`);
  const spreadMs = parseWait('--spread', options.spread ?? '5s');
  const trialMs = parseWait('--trial', options.trial ?? '10s');
  const timeoutMs = parseDuration('--command-timeout', options.commandTimeout);
  const graceMs = parseDuration('--grace', options.grace);
  const service = { words: program, graceMs, isService: true };
  const follower = new Follower(session, options);
  const ended = new AbortController();
  const read = async (): Promise<Version> => {
    const keys = await follower.read();
    const variables = Object.fromEntries(fitting(variablesOf(keys, options)));
    const environment = { ...session.chosenEnvironment, ...variables };
    return { name: `revision ${keys.revision}`, environment };
  };
  const check = async ({ environment }: Version): Promise<void> => {
    const [command, { signal }] = [options.check, ended];
    if (command !== undefined)
      await runCommand({ what: 'check', command, environment, timeoutMs, signal });
  };
  return withPrograms(session.out, async (run) => {
    if (options.restart !== true) {
      const version = await read();
      await check(version);
      return (await run({ ...service, environment: version.environment })).status;
    }
    let last: Version | undefined;
    let ran: Promise<Ran> | undefined;
    let change: ((change: Change) => void) | undefined;
    const attempt = async (): Promise<void> => {
      const version = await read();
      const { environment, name } = version;
      if (isDeepStrictEqual(environment, last?.environment)) return;
      await check(version);
      last = version;
      if (change !== undefined)
        return change({ version, delayMs: Math.random() * spreadMs, trialMs });
      ran = run({ ...service, environment, changes: { name, follow: (to) => (change = to) } });
      void ran.catch(() => undefined).then(() => ended.abort());
    };
    const stays = (): string =>
      ran === undefined ? 'the command has not started yet' : 'the command keeps its variables';
    await follower.follow(attempt, stays, ended.signal);
    return (await ran)?.status ?? EXIT.failed;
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
