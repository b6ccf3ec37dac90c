/**
 * Loads the cluster secret, which authenticates messages between peers, and the admin token, which
 * grants a client full access. Each comes from an environment variable or a file that only its
 * owner can read, never from an argument, which other users could see. There are no defaults.
 * Trailing line breaks are ignored, and errors never quote any part of a secret.
 */
import { closeSync, constants, fstatSync, openSync, readSync, type Stats } from 'node:fs';
import { fileText } from './text-encoding.ts';
import { messageOf } from '../runtime/errors.ts';

const MIN_SECRET_BYTES = 16;
const MAX_SECRET_BYTES = 4096;
const MAX_LINE_END_BYTES = 2;

type SecretRead =
  | { readonly type: 'secret'; readonly secret: Uint8Array | undefined }
  | { readonly type: 'refused'; readonly problem: string };

/** Where a secret comes from, to name it in errors. */
interface SecretNames {
  readonly setting: 'secretFile' | 'previousSecretFile' | 'adminTokenFile';
  readonly variable: 'SYNOD_SECRET' | 'SYNOD_PREVIOUS_SECRET' | 'SYNOD_ADMIN_TOKEN';
}

const CLUSTER_SECRET: SecretNames = { setting: 'secretFile', variable: 'SYNOD_SECRET' };
const PREVIOUS_SECRET: SecretNames = {
  setting: 'previousSecretFile',
  variable: 'SYNOD_PREVIOUS_SECRET',
};
const ADMIN_TOKEN: SecretNames = { setting: 'adminTokenFile', variable: 'SYNOD_ADMIN_TOKEN' };

/** Reads an optional secret from its environment variable or, if that is unset, from its file. */
function readSecret(
  file: string | undefined,
  variable: string | undefined,
  names: SecretNames,
): SecretRead {
  if (variable !== undefined) return checked(names.variable, Buffer.from(variable));
  if (file === undefined) return { type: 'secret', secret: undefined };
  return readSecretFile(file, names);
}

/** The current and previous cluster secrets. Both are accepted during a rotation. */
export interface Secrets {
  readonly secret: Uint8Array | undefined;
  readonly previous: Uint8Array | undefined;
}

/** Secrets from environment variables, which override the files. */
export interface SecretVariables {
  readonly secret: string | undefined;
  readonly previousSecret: string | undefined;
}

export type SecretsRead =
  | { readonly type: 'secrets'; readonly secrets: Secrets }
  | { readonly type: 'refused'; readonly problem: string };

export function readSecrets(
  files: { readonly secretFile?: string; readonly previousSecretFile?: string },
  variables: SecretVariables,
): SecretsRead {
  const current = readSecret(files.secretFile, variables.secret, CLUSTER_SECRET);
  if (current.type === 'refused') return current;
  const previous = readSecret(files.previousSecretFile, variables.previousSecret, PREVIOUS_SECRET);
  if (previous.type === 'refused') return previous;
  if (previous.secret !== undefined && current.secret === undefined) {
    const problem = 'previousSecretFile: there is no new secret; set secretFile too';
    return { type: 'refused', problem };
  }
  return { type: 'secrets', secrets: { secret: current.secret, previous: previous.secret } };
}

type TokenRead =
  | { readonly type: 'token'; readonly token: string | undefined }
  | { readonly type: 'refused'; readonly problem: string };

/**
 * Reads the admin token. It must be printable ASCII without spaces, because clients send it in a
 * header.
 */
export function readAdminToken(file: string | undefined, variable: string | undefined): TokenRead {
  const read = readSecret(file, variable, ADMIN_TOKEN);
  if (read.type === 'refused') return read;
  if (read.secret === undefined) return { type: 'token', token: undefined };
  const token = new TextDecoder().decode(read.secret);
  if (/^[\x21-\x7e]{16,}$/.test(token)) return { type: 'token', token };
  const from = variable === undefined ? `adminTokenFile: ${file}` : 'SYNOD_ADMIN_TOKEN';
  const problem =
    `${from}: the token must have at least ${MIN_SECRET_BYTES} characters, all of them letters, ` +
    'digits or ASCII punctuation, without spaces; `openssl rand -hex 32` makes one';
  return { type: 'refused', problem };
}

function readSecretFile(file: string, { setting }: SecretNames): SecretRead {
  const refused = (why: string): SecretRead => ({
    type: 'refused',
    problem: `${setting}: ${why}`,
  });
  let descriptor;
  try {
    // O_NONBLOCK, because opening a named pipe would otherwise block.
    descriptor = openSync(file, constants.O_RDONLY | constants.O_NONBLOCK);
  } catch (error) {
    return refused(messageOf(error));
  }
  try {
    // Stat the descriptor rather than the path, which may point to a different file by now.
    const stat = fstatSync(descriptor);
    if (!stat.isFile())
      return refused(`${file} is not a file: a reload reads it again, so name a regular file`);
    if (process.platform !== 'win32' && !isPrivate(stat)) {
      return refused(
        `other users can read or write ${file}; run: chmod 600 ${file} ` +
          '(in Kubernetes, set defaultMode: 0400 for the volume and fsGroup for the pod)',
      );
    }
    const bytes = Buffer.alloc(MAX_SECRET_BYTES + MAX_LINE_END_BYTES + 1);
    const length = readSync(descriptor, bytes, 0, bytes.length, 0);
    const read = bytes.subarray(0, length);
    // A cluster secret is any bytes, and decoding it would split replicas of different versions.
    // A file that fills the buffer stays as it is too, to be refused for its length.
    const isText = setting === 'adminTokenFile' && length < bytes.length;
    return checked(
      `${setting}: ${file}`,
      isText ? Buffer.from(fileText(file, read, { fatal: false })) : read,
    );
  } catch (error) {
    return refused(messageOf(error));
  } finally {
    closeSync(descriptor);
  }
}

/**
 * Whether only the owner can read the file. A root-owned file may also be group-readable:
 * Kubernetes mounts secrets that way for a pod's `fsGroup`, and the replica cannot change it.
 */
export function isPrivate({ gid, mode, uid }: Pick<Stats, 'gid' | 'mode' | 'uid'>): boolean {
  if ((mode & 0o077) === 0) return true;
  const isLent = uid === 0 && !(gid === 0 && process.getuid?.() === 0);
  return isLent && (mode & 0o007) === 0;
}

function withoutLineEnd(bytes: Buffer): Buffer {
  let end = bytes.length;
  while (end > 0 && (bytes[end - 1] === 0x0a || bytes[end - 1] === 0x0d)) end -= 1;
  return bytes.subarray(0, end);
}

function checked(name: string, read: Buffer): SecretRead {
  const bytes = withoutLineEnd(read);
  if (bytes.length < MIN_SECRET_BYTES || bytes.length > MAX_SECRET_BYTES) {
    const problem =
      `${name}: must have ${MIN_SECRET_BYTES} to ${MAX_SECRET_BYTES} bytes, not ` +
      `${bytes.length}`;
    return { type: 'refused', problem };
  }
  return { type: 'secret', secret: Uint8Array.from(bytes) };
}
