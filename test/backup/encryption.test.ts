import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { generateHybridIdentity, generateIdentity, identityToRecipient } from 'age-encryption';
import { expect, test } from 'vitest';
import { decrypted, encryptionTo, type Identity, identityIn } from '../../src/backup/encryption.ts';
import { collect } from '../../src/backup/stores/object-store.ts';
import { WITHOUT_AGE } from '../support/s3-server.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const PLAIN = randomBytes(200_000);
const key = await generateIdentity();
const identity = await identityIn(`# created: today\r\n${key}\r\n`);
const sealed = Buffer.concat(
  await collect((await encryptionTo(identity.recipients)).encrypt([PLAIN])),
);

async function open(bytes: Buffer, by: Identity | undefined): Promise<Buffer> {
  const stream = (await encryptionTo()).encrypt([bytes]);
  return Buffer.concat(await collect(decrypted(stream, by)));
}

test('the age program reads what we write, and we read what it writes', async ({ skip }) => {
  skip(...WITHOUT_AGE);
  const file = path.join(temporaryFolder(), 'key');
  writeFileSync(file, key);
  expect(execFileSync('age', ['-d', '-i', file], { input: sealed }).equals(PLAIN)).toBe(true);
  const theirs = execFileSync('age', ['-r', ...identity.recipients], { input: PLAIN });
  expect((await open(theirs, identity)).equals(PLAIN)).toBe(true);
});

test('a missing key, a wrong key and a truncated file are refused', async () => {
  await expect(open(sealed, undefined)).rejects.toThrow('is encrypted');
  await expect(open(sealed, await identityIn(await generateIdentity()))).rejects.toThrow(
    'another key',
  );
  for (const length of [30, 65_736, sealed.length - 1])
    await expect(open(sealed.subarray(0, length), identity)).rejects.toThrow('damaged');
});

test('no error repeats a private key', async () => {
  for (const refused of [() => encryptionTo([key]), () => identityIn(key.slice(0, -1))]) {
    await expect(refused()).rejects.toMatchObject({
      name: 'EncryptionError',
      message: expect.not.stringContaining(key.slice(20, 40)),
    });
  }
});

test('recipients are unfit if Synod can decrypt for none, or if only some are post-quantum', async () => {
  const hardware = 'age1tag1qd8y3m9aghhral923y4me05387zpd0qr48dhz40mf2u7ez38z0095ds8cwv';
  const classic = await identityToRecipient(key);
  const postQuantum = await identityToRecipient(await generateHybridIdentity());
  for (const fit of [[], [classic], [postQuantum], [hardware, classic]])
    expect((await encryptionTo(fit)).problem).toBeUndefined();
  expect((await encryptionTo([hardware])).problem).toContain('cannot decrypt');
  for (const other of [classic, hardware])
    expect((await encryptionTo([postQuantum, other])).problem).toContain('mixed');
  const forBoth = await collect((await encryptionTo([hardware, classic])).encrypt([PLAIN]));
  expect((await open(Buffer.concat(forBoth), identity)).equals(PLAIN)).toBe(true);
});
