/** Separate from `encryption.ts`, so that the CLI can recognize it without loading that. */

const PROBLEMS = {
  'bad-recipient': 'a recipient must be a public key of age, which begins with age1',
  'bad-identity-file': 'each key of an identity file must begin with AGE-SECRET-KEY-',
  'bad-private-key': 'a key in this file is incomplete or mistyped',
  'no-identity': 'the backup is encrypted',
} as const;

/** A key is missing or invalid. The message never quotes it, because it may be a private one. */
export class EncryptionError extends Error {
  override readonly name = 'EncryptionError';
  readonly kind: keyof typeof PROBLEMS;

  constructor(kind: EncryptionError['kind']) {
    super(PROBLEMS[kind]);
    this.kind = kind;
  }
}
