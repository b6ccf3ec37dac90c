/** `synod log-level`. The level is per replica, so the request goes to every endpoint. */
import { SynodError } from '../../client/client.ts';
import { LOG_LEVELS } from '../../config/log-levels.ts';
import { nearestOf } from '../../config/nearest-name.ts';
import { EXIT, UsageError } from '../../process/exit-status.ts';
import type { Call } from '../command-tree.ts';
import { failureOf, runReported } from '../session.ts';

/** A replica that is down must not hold up the results of the others for long. */
const ASK_MS = 3_000;

export async function logLevel({ args, session }: Call<object>): Promise<number> {
  const [given] = args;
  const level = LOG_LEVELS.find((one) => one === given?.toLowerCase());
  if (given !== undefined && level === undefined) {
    const known = LOG_LEVELS.join(', ');
    throw new UsageError(
      `"${given}" is not a log level${nearestOf(given, LOG_LEVELS)}; use one of ${known}`,
    );
  }
  const { endpoints, out } = session;
  const { note } = session.options;
  if (level === undefined && note !== undefined)
    throw new UsageError('--note is for a change: give a level, or leave it out');
  const timeoutMs = Math.min(ASK_MS, session.timeoutMs);
  const ask = (endpoint: string) => {
    const { maintenance } = session.connectTo([endpoint]);
    return level === undefined
      ? maintenance.logLevel({ timeoutMs })
      : maintenance.setLogLevel(level, { note, timeoutMs });
  };
  const results = await Promise.allSettled(endpoints.map(ask));
  let status: number = EXIT.done;
  for (const [at, result] of results.entries()) {
    if (result.status === 'fulfilled') {
      const { value } = result;
      if (session.isJson) out.json(value);
      else out.fields(`replica ${value.replica}`, value.level);
    } else {
      const error: unknown = result.reason;
      const undone = `${endpoints[at]} is not ${level === undefined ? 'shown' : 'changed'}`;
      status = await runReported(out, () =>
        Promise.reject(error instanceof SynodError ? failureOf(error, undone) : error),
      );
    }
  }
  return status;
}
