import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { expect, test, vi } from 'vitest';
import { ClientCertificates } from '../../src/certificates/client-certificates.ts';
import { textsOf } from '../../src/notices/notice.ts';
import { TestCa } from '../support/certificates.ts';
import { useFakeClock } from '../support/fake-clock.ts';

test('a certificate that expires right after its handshake is disconnected, with a warning', async () => {
  const { certFile } = await (await TestCa.create()).certify({ name: 'web' });
  const certificate = new X509Certificate(readFileSync(certFile));
  const socket = new TLSSocket(new Socket());
  vi.spyOn(socket, 'getPeerCertificate').mockReturnValue(certificate.toLegacyObject());
  useFakeClock();
  vi.setSystemTime(certificate.validTo);
  const clients = new ClientCertificates();
  clients.add(socket, certificate, true);
  expect(socket.destroyed).toBe(true);
  expect(textsOf(clients.warnings)).toEqual([expect.stringContaining('of "web" expired on')]);
});
