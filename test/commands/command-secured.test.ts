/** The command and a cluster with TLS: certificates that it makes itself, and the options for them. */
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from '../support/cluster.ts';
import { SynodCommand } from '../processes/synod-command.ts';

function makeFolder(): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-secured-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

test('certs makes certificates, and --cacert, --cert and --key use them', async () => {
  const folder = makeFolder();
  const fileOf = (name: string) => path.join(folder, name);
  const nowhere = new SynodCommand([]);
  expect(await nowhere.run(['certs', folder, '--host', 'kv.example.com'])).toMatchObject({
    status: 0,
    stdout: expect.stringContaining(`${fileOf('ca.crt')}\t`),
    stderr: expect.stringContaining('kv.example.com'),
  });
  expect(statSync(fileOf('replica.key')).mode & 0o777).toBe(0o600);
  expect(await nowhere.run(['certs', folder])).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('--force'),
  });

  const client = {
    certFile: fileOf('replica.crt'),
    keyFile: fileOf('replica.key'),
    caFile: fileOf('ca.crt'),
    requireCertificate: true,
    // For the test itself.
    allowPlainText: true,
  };
  const cluster = await startCluster({ replicas: 1, settings: { tls: { client } } });
  const url = cluster.replica(1).clientUrl.replace('http:', 'https:');
  const synod = new SynodCommand([url]);
  const ca = ['--cacert', fileOf('ca.crt')];
  const own = ['--cert', fileOf('client.crt'), '--key', fileOf('client.key')];
  expect(await synod.run(['put', 'a', 'b', ...ca, ...own])).toMatchObject({ status: 0 });
  expect(await synod.run(['get', 'a', ...ca, ...own])).toMatchObject({ stdout: 'b' });
  const untrusted = await synod.run(['get', 'a', ...own]);
  expect(untrusted.status).not.toBe(0);
  expect(untrusted.stderr).toContain('certificate');
  expect(await synod.run(['get', 'a', ...ca, '--cert', fileOf('client.crt')])).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('--key'),
  });
});
