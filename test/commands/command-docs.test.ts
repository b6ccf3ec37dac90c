import { expect, test } from 'vitest';
import { startCluster } from '../support/cluster.ts';
import { runPage } from './command-page.ts';

test('the commands of docs/guide/cli.md do what the page says', async () => {
  const cluster = await startCluster();
  const urls = cluster.replicas.map(({ clientUrl }) => clientUrl);
  const output = await runPage('command', { SYNOD_ENDPOINTS: urls.join(',') });
  for (const said of [
    'hello 世界',
    'replica 2 leads',
    'verified',
    'colour=blue',
    'imported',
    'history begins at',
    'lease=42',
  ]) {
    expect(output).toContain(said);
  }
});
