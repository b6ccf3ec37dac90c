/** Finds another replica whose web UI can take over from this one. */
import { pause } from '../../client/cutoff.ts';
import { rights } from './access.ts';
import { live } from './live.ts';
import { REPLICA_URL, webUiAt } from './replica-url.ts';

const EVERY_MS = 1_000;
const TIMEOUT_MS = 1_500;
/** One failed probe may be an election. */
const FAILED_PROBES = 2;

/** Calls `found` with the web UI of a ready replica, again and again while this one is not ready. */
export async function seekOtherReplica(
  ending: AbortSignal,
  found: (webUi: string) => void,
): Promise<void> {
  let others: readonly string[] = [];
  for (let failed = 0; !ending.aborted; await pause(EVERY_MS, ending)) {
    if (document.hidden) continue;
    others = otherUrls() ?? others;
    // A token stays with the origin where it was entered, so the other page could show nothing.
    if (others.length === 0 || rights.peek()?.isOn !== false) continue;
    failed = (await firstReady([REPLICA_URL])) === undefined ? failed + 1 : 0;
    const ready = failed < FAILED_PROBES ? undefined : await firstReady(others);
    if (ready !== undefined && !ending.aborted) found(webUiAt(ready));
  }
}

/**
 * `undefined` unless the browser reaches this replica at its member URL. Behind a proxy or a
 * tunnel, the members' URLs may lead nowhere, or to another cluster.
 */
function otherUrls(): readonly string[] | undefined {
  const { members = [], replica } = live.peek().status ?? {};
  const own = members.find(({ id }) => id === replica);
  if (own === undefined || plain(own.clientUrl) !== plain(REPLICA_URL)) return undefined;
  return members.filter((one) => one !== own).map(({ clientUrl }) => clientUrl.replace(/\/$/, ''));
}

function plain(url: string): string {
  return new URL(webUiAt(url)).href.replace('//localhost:', '//127.0.0.1:');
}

function firstReady(urls: readonly string[]): Promise<string | undefined> {
  const probes = urls.map(async (url) => {
    const response = await fetch(`${url}/readyz`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    if (!response.ok) throw new Error(await response.text());
    return url;
  });
  return Promise.any(probes).catch(() => undefined);
}
