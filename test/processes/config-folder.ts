/** A replica with access control, and a folder in which `synod` runs against it. */
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, onTestFinished } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { sharedCluster } from '../support/cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';
import { SynodCommand } from './synod-command.ts';
import { useCredentials } from '../../src/dev/processes/replica-requests.ts';

export const LIMIT_MS = 30_000;
export const TOKEN = 'the-admin-token-of-this-test';

/** Call it once, at the top of a test file. */
export function configFolders() {
  const secrets = fs.mkdtempSync(path.join(tmpdir(), 'synod-test-'));
  const adminTokenFile = path.join(secrets, 'admin');
  fs.writeFileSync(adminTokenFile, TOKEN, { mode: 0o600 });
  useCredentials({ token: TOKEN });
  afterAll(() => {
    useCredentials({});
    fs.rmSync(secrets, { recursive: true });
  });
  const cluster = sharedCluster({ replicas: 1, settings: { adminTokenFile } });
  return { cluster, open: () => openFolder(cluster().replica(1).clientUrl, adminTokenFile) };
}

function openFolder(clientUrl: string, adminTokenFile: string) {
  const [cwd, store] = [temporaryFolder(), connect(clientUrl, { token: TOKEN })];
  onTestFinished(() => store.close());
  const command = new SynodCommand([clientUrl], { SYNOD_TOKEN_FILE: adminTokenFile });
  const start = (line: string, ...more: readonly string[]) =>
    command.start([...line.split(' '), ...more], { cwd });
  const at = (name: string): string => path.join(cwd, name);
  const read = (name: string): string =>
    fs.existsSync(at(name)) ? fs.readFileSync(at(name), 'utf8') : '';
  return {
    store,
    start,
    at,
    read,
    run: (line: string, ...more: readonly string[]) => start(line, ...more).ended,
    write: (name: string, text: string) => fs.writeFileSync(at(name), text),
    shows: (name: string, text: string) => until(() => read(name) === text, LIMIT_MS),
    putAll: (values: Readonly<Record<string, string>>) =>
      store.transaction({
        // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
        then: Object.entries(values).map(([key, value]) => ({ op: 'put', key, value }) as const),
      }),
  };
}
