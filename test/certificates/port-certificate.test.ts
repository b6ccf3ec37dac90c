/** What is said about wrong certificates, before anybody connects. */
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { createPrivateKey } from 'node:crypto';
import { expect, test } from 'vitest';
import { type CertificateFiles, readCertificate } from '../../src/certificates/port-certificate.ts';
import { readSources } from '../house/source.ts';
import { TestCa } from '../support/certificates.ts';
import { encodingsOf, inUtf16 } from '../support/encodings.ts';

function problemOf(files: CertificateFiles): string {
  const read = readCertificate('tls.client', files);
  return read.type === 'refused' ? read.problem : 'none';
}

test('a file that cannot be used is named with its setting and the reason', async () => {
  const ca = await TestCa.create();
  const files = await ca.certify({ purpose: 'serverAuth' });
  expect(problemOf(files)).toBe('none');
  const other = await ca.certify({ purpose: 'clientAuth' });
  const { certFile, keyFile } = files;

  expect(problemOf({ ...files, certFile: '/none.crt' })).toMatch(/^tls\.client\.certFile: ENOENT/);
  expect(problemOf({ ...files, certFile: keyFile })).toMatch(/^tls\.client\.certFile: .*no cert/);
  expect(problemOf({ ...files, keyFile: certFile })).toMatch(/^tls\.client\.keyFile: .*chmod 600/);
  expect(problemOf({ ...files, keyFile: other.keyFile })).toMatch(/is not the key of the first/);
  expect(problemOf({ ...files, caFile: keyFile })).toMatch(/^tls\.client\.caFile: .*no cert/);
  expect(problemOf(other)).toMatch(/^tls\.client\.certFile: .*is not for servers/);

  const locked = createPrivateKey(readFileSync(keyFile)).export({
    type: 'pkcs8',
    format: 'pem',
    cipher: 'aes-256-cbc',
    passphrase: 'x',
  });
  writeFileSync(keyFile, locked);
  expect(problemOf(files)).toMatch(/^tls\.client\.keyFile: .*passphrase; remove it with: openssl/);
  chmodSync(certFile, 0o600);
  expect(problemOf({ certFile, keyFile: certFile })).toMatch(/has no private key/);
  writeFileSync(certFile, readFileSync(certFile, 'utf8').replace('\nM', '\nX'));
  expect(problemOf(files)).toMatch(/damaged certificate/);
});

test('docs/guide/tls.md explains messages that exist', () => {
  const source = readSources('src/certificates', 'src/notices', 'src/transport')
    .map(({ text }) => text)
    .join('\n');
  const [, table = ''] = readFileSync('docs/guide/tls.md', 'utf8').split('\n| message');
  const messages = [...table.matchAll(/^\| (`[^|]+`)/gm)].flatMap(([, cell = '']) =>
    [...cell.matchAll(/`([^`]+)`/g)].map(([, message = '']) => message),
  );
  expect(messages.length).toBeGreaterThan(8);
  expect(messages.filter((message) => !source.includes(message))).toEqual([]);
});

test('PEM files may be UTF-16, with a byte order mark, or have a comment in Latin-1', async () => {
  const files = await (await TestCa.create()).certify();
  for (const file of Object.values(files)) {
    const pem = readFileSync(file, 'utf8');
    const mixed = Buffer.from(`# Zürich\n${pem}`, 'latin1');
    for (const bytes of inUtf16(pem)) {
      writeFileSync(file, bytes);
      expect(problemOf(files)).toContain('like UTF-16 without a byte order mark');
    }
    for (const bytes of [mixed, ...encodingsOf(pem)]) {
      writeFileSync(file, bytes);
      expect(problemOf(files)).toBe('none');
    }
  }
});
