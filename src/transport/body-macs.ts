/**
 * Authenticates large frame bodies with AES-GMAC, which is ten times as fast as HMAC-SHA256. A body
 * MAC does not cover the receiver, so all peers share it. The frame's MAC covers the body MAC
 * (signed-frame.ts).
 *
 * Reusing a key and nonce would allow forgery, so the secret is never used as the key. Each sender
 * derives its key from the secret and a random salt chosen at startup, and counts nonces from 1.
 */
import { Buffer } from 'node:buffer';
import {
  createCipheriv,
  createSecretKey,
  hkdfSync,
  type KeyObject,
  randomBytes,
  timingSafeEqual,
} from 'node:crypto';
import { assert } from '../runtime/assert.ts';

const SALT_CHARS = 32;
const NONCE_CHARS = 24;
const TAG_CHARS = 32;
const TAG_AT = SALT_CHARS + NONCE_CHARS;
/** Length of a body MAC in hex digits: the salt, the nonce and the tag. */
export const BODY_MAC_CHARS = TAG_AT + TAG_CHARS;
const BODY_MAC = new RegExp(`^[0-9a-f]{${BODY_MAC_CHARS}}$`);

const KEY_BYTES = 32;
const PURPOSE = 'synod body';
/** Maximum cached keys. Each peer restart adds one. Evicted keys are derived again on demand. */
const MAX_KEYS = 256;

export class BodyMacs {
  readonly #salt = randomBytes(SALT_CHARS / 2).toString('hex');
  #nonce = 0;
  /** Cache of derived keys, by secret and then by salt. */
  readonly #keys = new WeakMap<KeyObject, Map<string, KeyObject>>();

  sign(secret: KeyObject, body: Buffer): string {
    this.#nonce += 1;
    assert(Number.isSafeInteger(this.#nonce), 'the nonce counter must not overflow');
    const start = this.#salt + this.#nonce.toString(16).padStart(NONCE_CHARS, '0');
    return start + this.#tagOf(secret, start, body).toString('hex');
  }

  /** Verifies a body. Authenticate `bodyMac` first, because it may trigger a key derivation. */
  isValid(secret: KeyObject, bodyMac: string, body: Buffer): boolean {
    if (!BODY_MAC.test(bodyMac)) return false;
    const given = Buffer.from(bodyMac.slice(TAG_AT), 'hex');
    return timingSafeEqual(given, this.#tagOf(secret, bodyMac, body));
  }

  /** Computes a body's GMAC tag (GCM with no plaintext), using the salt and nonce in `start`. */
  #tagOf(secret: KeyObject, start: string, body: Buffer): Buffer {
    const key = this.#keyOf(secret, start.slice(0, SALT_CHARS));
    const nonce = Buffer.from(start.slice(SALT_CHARS, TAG_AT), 'hex');
    const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(body);
    cipher.final();
    return cipher.getAuthTag();
  }

  #keyOf(secret: KeyObject, salt: string): KeyObject {
    const keys = this.#keys.get(secret) ?? new Map<string, KeyObject>();
    const known = keys.get(salt);
    if (known !== undefined) return known;
    const bytes = hkdfSync('sha256', secret, Buffer.from(salt, 'hex'), PURPOSE, KEY_BYTES);
    const key = createSecretKey(Buffer.from(bytes));
    if (keys.size >= MAX_KEYS) keys.clear();
    this.#keys.set(secret, keys.set(salt, key));
    return key;
  }
}
