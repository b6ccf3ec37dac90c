/** What `--check`, a start and a reload say about certificates that a port can load. */
import { appendFileSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { type CertificateFiles, readCertificate } from '../../src/certificates/port-certificate.ts';
import { PortTls } from '../../src/certificates/port-tls.ts';
import {
  type Addresses,
  type Port,
  PORTS,
  tlsValidationErrors,
  tryTls,
} from '../../src/process/port-certificates.ts';
import { TestCa } from '../support/certificates.ts';

const YEAR = 24 * 365;
const HERE = { peerUrl: 'https://127.0.0.1:7601', clientUrl: 'https://127.0.0.1:7600' };

/** Each begins with `broken` or `warning`. */
async function said(
  port: Port,
  files: CertificateFiles & { readonly requireCertificate?: boolean },
  addresses: Addresses = HERE,
): Promise<readonly string[]> {
  const read = readCertificate(`tls.${port}`, files);
  if (read.type === 'refused') throw new Error(read.problem);
  const settings = { requireCertificate: true, allowPlainText: false, ...files };
  const tried = await tryTls(port, new PortTls(settings, read.certificate));
  return tlsValidationErrors({ [port]: tried }, addresses).map(
    ({ isBroken, text }) => `${isBroken ? 'broken' : 'warning'} ${text}`,
  );
}

function only(text: RegExp): readonly unknown[] {
  return [expect.stringMatching(text)];
}

describe.each(PORTS)('the %s port', (port) => {
  test('complains about the dates of its certificate', async () => {
    const ca = await TestCa.create();
    const about = async (from: number, until: number) =>
      said(port, await ca.certify({ from, until }));
    expect(await about(-1, YEAR)).toEqual([]);
    expect(await about(-YEAR, 24 * 15)).toEqual([]);
    expect(await about(-YEAR, 24 * 13)).toEqual(
      only(/^warning .*expires on \d{4}-\d\d-\d\d \d\d:\d\d UTC: replace it$/),
    );
    expect(await about(-YEAR, -1)).toEqual(only(/^broken .*expired on .* UTC: replace it$/));
    expect(await about(1, YEAR)).toEqual(only(/^broken .*not valid before .*: wait, or correct/));
    // One that lives for a day is renewed every few hours.
    expect(await about(-16, 8)).toEqual([]);
    expect(await about(-21, 3)).toEqual(only(/^warning /));
  });

  test('complains about the dates of its CA, unless that was renewed', async () => {
    const ca = await TestCa.create('Root', { from: -1, until: 24 * 5 });
    const files = await ca.certify();
    expect(await said(port, files)).toEqual(only(/^warning .*caFile: .*CN=Root CA .* expires on/));
    await ca.renew({ from: 1 });
    expect(await said(port, files)).toEqual(
      only(/^broken .*caFile: .*CN=Root CA .* not valid before/),
    );
    await ca.renew({ until: -1 });
    expect(await said(port, files)).toEqual(only(/^broken .*caFile: .*CN=Root CA .* expired on/));
    const expired = ca.pem;
    await ca.renew();
    writeFileSync(files.caFile, expired + ca.pem);
    expect(await said(port, files)).toEqual([]);
  });

  test('does not complain about a CA that lives for a day and outlasts its certificates', async () => {
    const ca = await TestCa.create('Daily', { from: -4, until: 20 });
    expect(await said(port, await ca.certify({ until: 1 }))).toEqual([]);
  });

  test('only warns of an expired CA that it does not need', async () => {
    const files = await (await TestCa.create()).certify();
    appendFileSync(files.caFile, (await TestCa.create('Old', { until: -1 })).pem);
    expect(await said(port, files)).toEqual(only(/^warning .*CN=Old CA .* expired on/));
  });

  test('checks the CA between its certificate and the root', async () => {
    const signer = await TestCa.create('Root');
    const between = await TestCa.create('Between', { signer });
    const about = async (request: object) => {
      await between.renew({ signer, ...request });
      return said(port, {
        ...(await between.certify({ chain: [between] })),
        caFile: signer.caFile,
      });
    };
    expect(await about({})).toEqual([]);
    expect(await about({ until: 24 })).toEqual(
      only(/^warning .*certFile: .*Between CA .* expires/),
    );
    expect(await about({ until: -1 })).toEqual(only(/^broken .*certFile: .*Between CA .* expired/));
    expect(await about({ isCa: false })).toEqual(only(/^broken .* in the handshake/));
    expect(await about({ purpose: 'clientAuth' })).toEqual(only(/^broken .*another purpose/));
  });

  test('takes a caFile with only the intermediate CA, while that is valid', async () => {
    const signer = await TestCa.create('Root');
    const between = await TestCa.create('Between', { signer });
    const files = await between.certify();
    expect(await said(port, files)).toEqual([]);
    await between.renew({ signer, until: -1 });
    expect(await said(port, files)).toEqual(only(/^broken .*caFile: .*Between CA .* expired/));
  });

  test('finds a key that may not sign', async () => {
    const files = await (await TestCa.create()).certify({ cannotSign: true });
    expect(await said(port, files)).toEqual(only(/^broken .* in the handshake/));
  });

  test('finds that the name is missing which others connect to', async () => {
    const files = await (await TestCa.create()).certify({ host: 'kv.example' });
    const at = (url: string) => said(port, files, { peerUrl: url, clientUrl: url });
    expect(await at('https://kv.example:7601')).toEqual([]);
    expect(await at('http://10.0.0.1:7601')).toEqual([]);
    expect(await at('https://10.0.0.1:7601')).toEqual(
      only(
        /^broken .*for DNS:kv\.example, but others connect to 10\.0\.0\.1: make one with this name$/,
      ),
    );
    expect(await at('https://[::1]:7601')).toEqual(only(/others connect to ::1/));
  });

  test('finds its IPv6 address', async () => {
    const files = await (await TestCa.create()).certify({ host: '::1' });
    const url = 'https://[::1]:7601';
    expect(await said(port, files, { peerUrl: url, clientUrl: url })).toEqual([]);
  });
});

test('a peer needs `clientAuth`, also in its CA, if replicas ask for certificates', async () => {
  const signer = await TestCa.create();
  const between = await TestCa.create('Servers', { signer, purpose: 'serverAuth' });
  for (const files of [await signer.certify({ purpose: 'serverAuth' }), await between.certify()]) {
    expect(await said('peer', files)).toEqual(only(/^broken .*lacks the purpose `clientAuth`/));
    expect(await said('peer', { ...files, requireCertificate: false })).toEqual([]);
    expect(await said('client', files)).toEqual([]);
  }
});

test('a peer needs a CA that replicas trust, and the client port does not', async () => {
  const { caFile: _, ...own } = await (await TestCa.create()).certify();
  const foreign = { ...own, caFile: (await TestCa.create('Other')).caFile };
  expect(await said('peer', foreign)).toEqual(
    only(/^broken .*no CA in .* has signed .*, which comes from CN=Test CA/),
  );
  expect(await said('client', foreign)).toEqual([]);
  const alone = { ...own, requireCertificate: false };
  expect(await said('peer', alone)).toEqual(only(/^broken .*no CA that this machine trusts/));
  expect(await said('peer', alone, { peerUrl: 'http://127.0.0.1:7601' })).toEqual([]);
  expect(await said('client', alone)).toEqual([]);
});

test('the client port is broken once the last CA of its clients has expired', async () => {
  const own = await (await TestCa.create()).certify();
  const { caFile } = await TestCa.create('Clients', { until: -1 });
  expect(await said('client', { ...own, caFile })).toEqual(only(/^broken .*Clients CA .* expired/));
});

test('the client port warns of what only some clients refuse', async () => {
  const ca = await TestCa.create();
  const unnamed = await ca.certify({ name: 'kv.example', hasNoAltName: true });
  expect(await said('client', unnamed, { clientUrl: 'https://kv.example' })).toEqual(
    only(/^warning .*only as its common name/),
  );
  const other = await TestCa.create('Other');
  const stray = { ...(await ca.certify({ chain: [other] })), caFile: other.caFile };
  expect(await said('client', stray)).toEqual(only(/^warning .*its issuer is not in the file/));
});

test('the certificate of the client port needs the name of the etcd port too', async () => {
  const files = await (await TestCa.create()).certify();
  expect(await said('client', files, { ...HERE, etcdUrl: 'https://etcd.example:2379' })).toEqual(
    only(/^broken .*others connect to etcd\.example/),
  );
});
