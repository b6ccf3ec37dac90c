/** The programs that scripts/fetch-tools keeps between runs. */
import { delimiter, join, resolve } from 'node:path';

export const FETCHED_TOOLS = resolve('runs', 'tools');

/** They come first, because one is fetched only if the system has none that serves. */
export function addFetchedTools(env: NodeJS.ProcessEnv): void {
  env['PATH'] = [join(FETCHED_TOOLS, 'bin'), env['PATH']].join(delimiter);
}
