/** Tokens by command, on a cluster with access control. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { layOutCluster } from '../support/cluster.ts';
import { runPage } from './command-page.ts';
import { MAIN, SynodCommand } from '../processes/synod-command.ts';

const LIMIT_MS = 30_000;

function makeFolder(): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-access-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

test('access makes, changes, renews and removes tokens', async () => {
  const folder = makeFolder();
  const adminTokenFile = path.join(folder, 'admin.token');
  writeFileSync(adminTokenFile, `${'a'.repeat(43)}\n`, { mode: 0o600 });
  const cluster = await layOutCluster({ replicas: 1, settings: { adminTokenFile } });
  cluster.replica(1).start();
  const urls = [cluster.replica(1).clientUrl];
  const admin = new SynodCommand(urls, { SYNOD_TOKEN_FILE: adminTokenFile });
  const anybody = new SynodCommand(urls);
  // Access control begins a moment after the replica leads.
  await waitFor(async () => (await anybody.run(['get', 'app/name'])).status === 7 || undefined, {
    what: 'access control',
    limitMs: LIMIT_MS,
  });
  expect(await anybody.run(['get', 'app/name'])).toMatchObject({
    status: 7,
    stdout: '',
    stderr: expect.stringContaining('--token-file'),
  });

  const page = { SYNOD_ENDPOINTS: admin.endpoints, SYNOD_TOKEN_FILE: adminTokenFile };
  expect(await runPage('access', page)).toContain('the token "web" was removed');

  const web = path.join(folder, 'web.token');
  const rules = ['--write', 'keys:app/', '--read', 'cluster'];
  expect(await admin.run(['access', 'add', 'web', ...rules, '--output', web])).toMatchObject({
    status: 0,
    stdout: '',
  });
  expect(statSync(web).mode & 0o777).toBe(0o600);
  const asWeb = new SynodCommand(urls, { SYNOD_TOKEN_FILE: web });
  expect(await asWeb.run(['put', 'app/name', 'x'])).toMatchObject({ status: 0 });
  expect(await asWeb.run(['put', 'other', 'x'])).toMatchObject({ status: 7 });
  expect(await asWeb.output('status')).toContain('leader');
  expect(await asWeb.output('access', 'self')).toBe('web\tread cluster, write keys:app/\n');
  expect(await admin.output('access')).toContain('web\tread cluster, write keys:app/\t');

  const lost = spawnSync(
    'sh',
    ['-c', `"$0" "$1" access renew web | true`, process.execPath, MAIN],
    {
      env: page,
      encoding: 'utf8',
    },
  );
  expect(lost.stderr).toContain('the new token is lost');
  const renewed = await admin.output('access', 'renew', 'web', '--output', '-');
  expect(renewed).toMatch(/^synod_web_\S+\n$/);
  expect(await asWeb.run(['get', 'app/name'])).toMatchObject({ status: 7 });
  writeFileSync(web, renewed);
  expect(await asWeb.run(['get', 'app/name'])).toMatchObject({ stdout: 'x' });
  await admin.output('access', 'change', 'web', '--read', 'keys');
  expect(await asWeb.run(['put', 'app/name', 'y'])).toMatchObject({ status: 7 });
  expect(await admin.run(['access', 'off', '--yes'])).toMatchObject({ status: 0 });
  expect(await anybody.run(['get', 'app/name'])).toMatchObject({ stdout: 'x' });
  expect(await admin.run(['access', 'on'])).toMatchObject({ status: 0 });
  expect(await admin.run(['access', 'remove', 'web'])).toMatchObject({ status: 2 });
  expect(await admin.run(['access', 'remove', 'web', '--yes'])).toMatchObject({ status: 0 });
  expect(await asWeb.run(['get', 'app/name'])).toMatchObject({ status: 7 });

  writeFileSync(web, await admin.output('access', 'add', 'web', ...rules, '--ttl', '90d'));
  await admin.output('access', 'renew', 'web', '--overlap', '1h');
  expect(await admin.output('access')).toMatch(/\tin (89|90) d.*\(old secret: in /);
  expect(await asWeb.run(['get', 'app/name'])).toMatchObject({ stdout: 'x' });
  writeFileSync(web, await admin.output('access', 'renew', 'web', '--ttl', '1ms'));
  expect(await asWeb.run(['put', 'app/name', 'z'])).toMatchObject({
    status: 7,
    stderr: expect.stringContaining('the token "web" has expired'),
  });
  expect(await admin.output('access')).toContain('\texpired');
});
