/** Encrypts and decrypts streams in the format of age (age-encryption.org/v1). */
import type { Decrypter } from 'age-encryption';
import { messageOf } from '../config/unknown-values.ts';
import { UsageError } from '../process/exit-status.ts';
import { asBuffer } from '../storage/database/bytes.ts';
import { StorageError } from '../storage/database/storage-error.ts';
import { peek } from '../storage/directory/input-stream.ts';
import type { ByteStream } from '../storage/state/backup-streams.ts';

type Bytes = AsyncIterable<Buffer> | Iterable<Buffer>;

export interface Encryption {
  /** Public keys, sorted. If there are none, `encrypt` changes nothing. */
  readonly recipients: readonly string[];
  /** The file name suffix: `.age`, or empty without encryption. */
  readonly suffix: string;
  encrypt(bytes: Bytes): ByteStream;
}

/** The private keys of an identity file, and their public keys. */
export interface Identity {
  readonly recipients: readonly string[];
  readonly decrypter: Decrypter;
}

const MAGIC = 'age-encryption.org/';
const SECRET_KEY = /^AGE-SECRET-KEY-/i;
export const NAME_IDENTITY = 'name the file with its private key:  --identity FILE';

export async function encryptionTo(given: readonly string[] = []): Promise<Encryption> {
  const recipients = [...new Set(given.map((one) => one.trim()))].toSorted();
  if (recipients.length === 0) return { recipients, suffix: '', encrypt: streamOf };
  const encrypter = new (await import('age-encryption')).Encrypter();
  for (const recipient of recipients) {
    try {
      encrypter.addRecipient(recipient);
    } catch {
      // Keep the argument out of the error message, because it may be a private key.
      throw new UsageError(
        '--encrypt-to needs a public key of age, which begins with age1',
        'this prints it:  age-keygen -y FILE',
      );
    }
  }
  return {
    recipients,
    suffix: '.age',
    encrypt: (bytes) => through(bytes, (input) => encrypter.encrypt(input)),
  };
}

/** Parses the text of an identity file, as `age-keygen` writes it. */
export async function identityIn(text: string): Promise<Identity> {
  const age = await import('age-encryption');
  const lines = text.split(/[\r\n]/).map((line) => line.trim());
  const keys = lines.filter((line) => line !== '' && !line.startsWith('#'));
  const decrypter = new age.Decrypter();
  if (keys.length === 0 || !keys.every((key) => SECRET_KEY.test(key))) {
    throw new UsageError(
      '--identity needs a file from age-keygen, with a line that begins with AGE-SECRET-KEY-',
      'if that file has a passphrase:  --identity <(age -d FILE)',
    );
  }
  try {
    for (const key of keys) decrypter.addIdentity(key);
    return {
      decrypter,
      recipients: await Promise.all(keys.map((key) => age.identityToRecipient(key))),
    };
  } catch {
    // Discard the age library's error message, which may quote the private key.
    throw new UsageError('--identity: a key in this file is incomplete or mistyped');
  }
}

/** Decrypts a stream if it is encrypted. Throws a `StorageError` if it is damaged. */
export async function* decrypted(source: ByteStream, identity: Identity | undefined): ByteStream {
  try {
    const { all, start } = await peek(source, MAGIC.length);
    if (!start.toString('latin1', 0, MAGIC.length).startsWith(MAGIC)) yield* all;
    else if (identity === undefined) throw new UsageError('the backup is encrypted', NAME_IDENTITY);
    else yield* through(all, (input) => identity.decrypter.decrypt(input));
  } finally {
    await source.return();
  }
}

async function* streamOf(bytes: Bytes): ByteStream {
  yield* bytes;
}

/** Pipes bytes through age encryption or decryption. Input stream errors are rethrown unchanged. */
async function* through(
  bytes: Bytes,
  transform: (input: ReadableStream<Uint8Array>) => Promise<ReadableStream<Uint8Array>>,
): ByteStream {
  const source = streamOf(bytes);
  let sourceFailure: unknown;
  const input = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const next = await source.next().catch((error: unknown) => {
        sourceFailure = error;
        throw error;
      });
      if (next.done === true) controller.close();
      else controller.enqueue(next.value);
    },
  });
  try {
    for await (const chunk of await transform(input)) yield asBuffer(chunk);
  } catch (error) {
    throw (
      sourceFailure ??
      new StorageError(`it is damaged, or encrypted for another key (${messageOf(error)})`)
    );
  } finally {
    await source.return();
  }
}
