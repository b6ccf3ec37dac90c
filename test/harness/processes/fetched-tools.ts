/** What the tests download or build once, and keep for all checkouts of this user. */
import { homedir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';

/** scripts/fetch-tools has the same rule. */
export const TEST_CACHE = resolve(
  process.env['TEST_CACHE'] ||
    join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'synod-tests'),
);

export const FETCHED_TOOLS = join(TEST_CACHE, 'tools');

/** They come first, because one is fetched only if the system has none that serves. */
export function addFetchedTools(env: NodeJS.ProcessEnv): void {
  env['PATH'] = [join(FETCHED_TOOLS, 'bin'), env['PATH']].join(delimiter);
}
