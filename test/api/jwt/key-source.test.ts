import { writeFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import path from 'node:path';
import { expect, test, vi } from 'vitest';
import { loadKeys, readFiles } from '../../../src/api/jwt/key-source.ts';
import { TestCa } from '../../support/certificates.ts';
import { useFakeClock } from '../../support/fake-clock.ts';
import { makeFolder, openPipe } from '../../support/pipe.ts';
import { jwksOf, SETTINGS, SigningKey } from './issuer.ts';
import { serveKeys } from './key-server.ts';

const KEY = new SigningKey('first');
const { keysUrl: _, ...BASE } = SETTINGS;

function fileWith(content: string | Buffer): string {
  const file = path.join(makeFolder(), 'file');
  writeFileSync(file, content);
  return file;
}

test('each request has the bearer token that its file has then', async () => {
  const sent: unknown[] = [];
  const served = await serveKeys(({ headers }, response) => {
    sent.push(headers.authorization);
    response.end(jwksOf(KEY));
  });
  const settings = { ...BASE, ...served, keysTokenFile: fileWith('one\n') };
  expect(await readFiles(settings)).toBeUndefined();
  expect(await loadKeys(settings)).toMatchObject([{ id: 'first' }]);
  writeFileSync(settings.keysTokenFile, 'two');
  await loadKeys(settings);
  expect(sent).toEqual(['Bearer one', 'Bearer two']);
});

test('the server needs a certificate of the CA, for its own name', async () => {
  const respond = vi.fn<RequestListener>((_request, response) => void response.end(jwksOf(KEY)));
  const { keysUrl } = await serveKeys(respond);
  const { caFile } = await TestCa.create('Other');
  await expect(loadKeys({ ...BASE, keysUrl })).rejects.toThrow('certificate');
  await expect(loadKeys({ ...BASE, keysUrl, caFile })).rejects.toThrow('certificate');
  const misnamed = await serveKeys(respond, 'other.example');
  await expect(loadKeys({ ...BASE, ...misnamed })).rejects.toThrow('altnames');
  expect(respond).not.toHaveBeenCalled();
});

test.for<readonly [string, RequestListener]>([
  [
    'the status is 302',
    ({ url }, response) =>
      response.writeHead(url === '/keys' ? 302 : 200, { location: '/moved' }).end(jwksOf(KEY)),
  ],
  ['larger than 1048576 bytes', (_request, response) => response.write(' '.repeat(1_048_577))],
  ['neither a JWKS nor public keys', (_request, response) => response.end('<html>')],
  [
    'more than 100 keys',
    (_request, response) => response.end(jwksOf(...Array.from({ length: 101 }, () => KEY))),
  ],
  ['aborted', (_request, response) => response.write('{', () => response.destroy())],
])('a response fails with "%s"', async ([why, respond]) => {
  await expect(loadKeys({ ...BASE, ...(await serveKeys(respond)) })).rejects.toThrow(why);
});

test('a response that never ends is given up, and its connection closed', async () => {
  const closed = vi.fn<() => void>();
  const served = await serveKeys((_request, response) => {
    response.on('close', closed).write('{', () => vi.advanceTimersByTime(5000));
  });
  useFakeClock();
  await expect(loadKeys({ ...BASE, ...served })).rejects.toThrow('no response within 5000 ms');
  await vi.waitFor(() => expect(closed).toHaveBeenCalled());
});

test('a file has a JWKS or PEM, also in UTF-16', async () => {
  const utf16 = Buffer.from(`\ufeff${jwksOf(KEY)}`, 'utf16le');
  for (const content of [jwksOf(KEY), utf16, `# sa.pub\n${KEY.pem}`])
    expect(await readFiles({ ...BASE, keysFile: fileWith(content) })).toHaveLength(1);
});

test('a wrong file is named with its setting, and is not quoted', async () => {
  const wrong = fileWith('a secret');
  for (const [settings, why] of [
    [{ keysFile: wrong }, `keysFile ${wrong}: it is neither a JWKS nor public keys in PEM`],
    [{ keysFile: fileWith('{"keys":[]}') }, /: it has no usable public key$/],
    [{ keysFile: fileWith(' '.repeat(1_048_577)) }, /: it is larger than 1048576 bytes$/],
    [{ keysFile: openPipe().path }, /: it is not a regular file$/],
    [{ caFile: wrong }, /^caFile .*: it has no certificate in PEM$/],
    [{ keysTokenFile: wrong }, /^keysTokenFile .*: it must have one token, and nothing else$/],
  ] as const)
    await expect(readFiles({ ...BASE, ...settings })).rejects.toThrow(why);
});
