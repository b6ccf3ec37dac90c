/** Parses an issuer's public keys, from a JWKS or from PEM. */
import { createPublicKey, type KeyObject } from 'node:crypto';
import { isObject } from '../../runtime/json-object.ts';

export interface PublicKey {
  /** `undefined` for a key that may have signed a JWT with any key id, such as one from PEM. */
  readonly id: string | undefined;
  /** RFC 8725 3.1: each key has exactly one algorithm, so a JWT cannot choose a weaker one. */
  readonly algorithm: string;
  readonly object: KeyObject;
  /** The key in DER and base64, by which it is recognized after the keys are loaded again. */
  readonly text: string;
}

/** For each kind of key. The first is for a key that names none. */
const ALGORITHMS: Readonly<Record<string, readonly string[]>> = {
  rsa: ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
  prime256v1: ['ES256'],
  secp384r1: ['ES384'],
  secp521r1: ['ES512'],
  ed25519: ['EdDSA', 'Ed25519'],
};
const ALL_ALGORITHMS: ReadonlySet<unknown> = new Set(Object.values(ALGORITHMS).flat());
const MIN_RSA_BITS = 2048;
const MAX_KEYS = 100;
const PEM = /-----BEGIN (?:RSA )?PUBLIC KEY-----[^-]+-----END (?:RSA )?PUBLIC KEY-----/g;

export function isAlgorithm(name: unknown): name is string {
  return ALL_ALGORITHMS.has(name);
}

/** Leaves out keys that are weak, private, or not for signatures. Throws if there is no list. */
export function parseKeys(text: string): readonly PublicKey[] {
  const listed: readonly unknown[] | undefined = jwksIn(text) ?? text.match(PEM) ?? undefined;
  if (listed === undefined) throw new Error('it is neither a JWKS nor public keys in PEM');
  if (listed.length > MAX_KEYS) throw new Error(`it has more than ${MAX_KEYS} keys`);
  return listed.flatMap((entry) => keyOf(entry) ?? []);
}

function jwksIn(text: string): readonly unknown[] | undefined {
  try {
    const json: unknown = JSON.parse(text);
    return isObject(json) && Array.isArray(json['keys']) ? json['keys'] : undefined;
  } catch {
    return undefined;
  }
}

function keyOf(entry: unknown): PublicKey | undefined {
  const { alg, d, key_ops: uses = ['verify'], kid, use = 'sig' } = isObject(entry) ? entry : {};
  const isForSignatures = use === 'sig' && Array.isArray(uses) && uses.includes('verify');
  const object = isForSignatures && d === undefined ? importKey(entry) : undefined;
  if (object === undefined) return undefined;
  const { modulusLength = MIN_RSA_BITS, namedCurve } = object.asymmetricKeyDetails ?? {};
  const allowed = ALGORITHMS[namedCurve ?? object.asymmetricKeyType ?? ''] ?? [];
  const algorithm = allowed.find((name) => name === (alg ?? name));
  if (algorithm === undefined || modulusLength < MIN_RSA_BITS) return undefined;
  const text = object.export({ type: 'spki', format: 'der' }).toString('base64');
  return { id: typeof kid === 'string' ? kid : undefined, algorithm, object, text };
}

function importKey(entry: unknown): KeyObject | undefined {
  try {
    return createPublicKey(isObject(entry) ? { key: entry, format: 'jwk' } : String(entry));
  } catch {
    return undefined;
  }
}
