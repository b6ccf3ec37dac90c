/** Another client of the cluster behind the web UI. */
import { onTestFinished } from 'vitest';
import { type Client, connect } from '../../../src/client/client.ts';
import type { UiPage } from './page.ts';

/** Closes with the test. */
export function storeOf({ cluster }: UiPage, token?: string): Client {
  const store = connect(
    cluster.replicas.map(({ clientUrl }) => clientUrl),
    { token },
  );
  onTestFinished(() => store.close());
  return store;
}
