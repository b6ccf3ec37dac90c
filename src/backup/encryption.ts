/** Encrypts and decrypts streams in the format of age (age-encryption.org/v1). */
import type { Decrypter } from 'age-encryption';
import { messageOf } from '../runtime/errors.ts';
import { asBuffer } from '../storage/database/bytes.ts';
import { StorageError } from '../storage/database/storage-error.ts';
import { peek } from '../recovery/input-stream.ts';
import type { ByteStream } from '../recovery/backup-streams.ts';
import { EncryptionError } from './encryption-error.ts';

type Bytes = AsyncIterable<Buffer> | Iterable<Buffer>;

export interface Encryption {
  /** Public keys, sorted. If there are none, `encrypt` changes nothing. */
  readonly recipients: readonly string[];
  /** The file name suffix: `.age`, or empty without encryption. */
  readonly suffix: string;
  /** Why these recipients are unfit for backups, and what to do. `encrypt` works regardless. */
  readonly problem: string | undefined;
  encrypt(bytes: Bytes): ByteStream;
}

/** The private keys of an identity file, and their public keys. */
export interface Identity {
  readonly recipients: readonly string[];
  readonly decrypter: Decrypter;
}

const MAGIC = 'age-encryption.org/';
const SECRET_KEY = /^AGE-SECRET-KEY-/i;
const POST_QUANTUM = /^age1(tag)?pq1/;
/** The private keys of these recipients are in hardware, which only a plugin of age can use. */
const IN_HARDWARE = /^age1tag(pq)?1/;

export async function encryptionTo(given: readonly string[] = []): Promise<Encryption> {
  const recipients = [...new Set(given.map((one) => one.trim()))].toSorted();
  if (recipients.length === 0)
    return { recipients, suffix: '', problem: undefined, encrypt: streamOf };
  const encrypter = new (await import('age-encryption')).Encrypter();
  for (const recipient of recipients) {
    try {
      encrypter.addRecipient(recipient);
    } catch {
      throw new EncryptionError('bad-recipient');
    }
  }
  return {
    recipients,
    suffix: '.age',
    problem: problemOf(recipients),
    encrypt: (bytes) => through(bytes, (input) => encrypter.encrypt(input)),
  };
}

function problemOf(recipients: readonly string[]): string | undefined {
  const postQuantum = recipients.filter((one) => POST_QUANTUM.test(one)).length;
  if (postQuantum > 0 && postQuantum < recipients.length)
    return 'post-quantum and classic recipients are mixed, so a quantum computer could still decrypt the files; use keys of one kind';
  if (!recipients.every((one) => IN_HARDWARE.test(one))) return undefined;
  const [start, command] =
    postQuantum > 0 ? ['age1tagpq1', 'age-keygen -pq'] : ['age1tag1', 'age-keygen'];
  return `Synod cannot decrypt files for a recipient ${start}..., which needs a plugin of age; add a recipient from "${command}"`;
}

/** Parses the text of an identity file, as `age-keygen` writes it. */
export async function identityIn(text: string): Promise<Identity> {
  const age = await import('age-encryption');
  const lines = text.split(/[\r\n]/).map((line) => line.trim());
  const keys = lines.filter((line) => line !== '' && !line.startsWith('#'));
  const decrypter = new age.Decrypter();
  if (keys.length === 0 || !keys.every((key) => SECRET_KEY.test(key)))
    throw new EncryptionError('bad-identity-file');
  try {
    for (const key of keys) decrypter.addIdentity(key);
    return {
      decrypter,
      recipients: await Promise.all(keys.map((key) => age.identityToRecipient(key))),
    };
  } catch {
    // Discard the age library's error message, which may quote the private key.
    throw new EncryptionError('bad-private-key');
  }
}

/** Decrypts a stream if it is encrypted. Throws a `StorageError` if it is damaged. */
export async function* decrypted(source: ByteStream, identity: Identity | undefined): ByteStream {
  try {
    const { all, start } = await peek(source, MAGIC.length);
    if (!start.toString('latin1', 0, MAGIC.length).startsWith(MAGIC)) yield* all;
    else if (identity === undefined) throw new EncryptionError('no-identity');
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
