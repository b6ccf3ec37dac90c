/** Plays an outage in which a write is applied, but its client cannot know that. */
import type { View } from './page.ts';

const UNKNOWN = { code: 'timeout', detail: 'no quorum', outcome: 'unknown', retryable: false };

/** Submits the open dialog. Its write reaches the replica, and the response is replaced. */
export async function submitUnconfirmed(view: View): Promise<void> {
  view.expectFailures(409, 412, 504);
  await view.tab.route(/\/v1\//, async (route) => {
    if (route.request().method() === 'GET') return route.fallback();
    await route.fetch();
    return route.fulfill({ status: 504, json: UNKNOWN });
  });
  await view.tab.locator('dialog [type=submit]').click();
  await view.sees('It may have been done.');
  await view.tab.unroute(/\/v1\//);
}
