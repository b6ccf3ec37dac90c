/** Passwords and certificates, with a CA from OpenSSL and the clients for Go and Python. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { makeCertificates } from '../../../src/certificates/certificate-issuing.ts';
import { findProgram, outputOf, runProgram } from './programs.ts';
import { findPython } from './python.ts';
import { addressesOf, type Part } from './sandbox.ts';

const NEW_CA = 'req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /O=Shop/CN=CA';
const ALICE = 'alice@example.com';
const ACCOUNTS = [
  'user add root:r',
  'user grant-role root root',
  `user add ${ALICE}:p`,
  'role add web',
  'role grant-permission web read k',
  `user grant-role ${ALICE} web`,
];
const PYTHON = `
import etcd3, sys
etcd = etcd3.client(*sys.argv[1].split(':'), ca_cert=sys.argv[2], user='root', password='r')
etcd.put('p', '1')
assert etcd.get('p')[0] == b'1'`;

export const CREDENTIALS: Part = {
  missing: () => [
    ...['etcdctl', 'openssl'].filter((name) => findProgram(name) === undefined),
    ...(findPython() === undefined ? ["Python's etcd3"] : []),
  ],
  async run(sandbox) {
    const { checks, directory } = sandbox;
    const file = (name: string): string => join(directory, name);
    const caFile = file('ca.crt');
    await outputOf('openssl', [...NEW_CA.split(' '), '-keyout', file('ca.key'), '-out', caFile]);
    for (const user of [undefined, ALICE]) await makeCertificates(directory, { hosts: [], user });
    const own = { certFile: file('replica.crt'), keyFile: file('replica.key'), caFile };
    const cluster = await sandbox.startSynod('synod', {
      tls: { client: { allowPlainText: true, ...own } },
    });
    const [address = ''] = addressesOf(cluster);
    const common = [`--endpoints=https://${address}`, `--cacert=${caFile}`];
    const as = (name: string) => [...common, `--cert=${file(name)}.crt`, `--key=${file(name)}.key`];
    const root = (line: string, input = '') =>
      outputOf('etcdctl', [...common, '--user=root:r', ...line.split(' ')], input);
    const watch = (login: string[]) =>
      sandbox.start('etcdctl', [...login, 'watch', 'k', '--rev=1']);
    const setPassword = (text: string) =>
      root(`user passwd ${ALICE} --interactive=false`, `${text}\n`);

    await checks.run('Go accepts the certificates that a CA from OpenSSL has signed', async () => {
      for (const line of [...ACCOUNTS, 'put k first']) await root(line);
    });
    await checks.run('watches outlive auth enable and the same password', async () => {
      const byCertificate = watch(as(ALICE));
      const watches = [byCertificate, watch([...common, `--user=${ALICE}:p`])];
      const allSee = async (value: string): Promise<void> => {
        await root(`put k ${value}`);
        for (const one of watches) await one.printed(new RegExp(`^${value}$`, 'm'));
      };
      await allSee('before');
      await root('auth enable');
      await allSee('enabled');
      await setPassword('p');
      await allSee('same');
      await setPassword('new');
      await watches.pop()?.printed(/invalid auth token/);
      await allSee('changed');
    });
    await checks.run('Python signs in with a password over TLS', async () => {
      await outputOf(findPython() ?? 'python3', ['-c', PYTHON, address, caFile]);
    });
    await checks.run('endpoint health is right for a certificate that is no user', async () => {
      const health = [...as('client'), 'endpoint', 'health'];
      await outputOf('etcdctl', health);
      for (const replica of cluster.replicas.slice(1)) await replica.kill();
      assert.equal((await runProgram('etcdctl', health)).isOk, false);
    });
  },
};
