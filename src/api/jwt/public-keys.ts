/** Parses an issuer's public keys, from a JWKS or from PEM. */
import { createPublicKey, type KeyObject } from 'node:crypto';
import { isObject } from '../../runtime/json-object.ts';

export interface PublicKey {
  /** `undefined` for a key that may have signed a JWT with any key id, such as one from PEM. */
  readonly id: string | undefined;
  /** The one that the key names, or else those of its kind, so a JWT cannot choose a weak one. */
  readonly algorithms: readonly string[];
  readonly object: KeyObject;
  /** The key in DER and base64, by which it is recognized after the keys are loaded again. */
  readonly text: string;
}

/** For each kind of key. */
const ALGORITHMS: Readonly<Record<string, readonly string[]>> = {
  rsa: ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
  prime256v1: ['ES256'],
  secp384r1: ['ES384'],
  secp521r1: ['ES512'],
  ed25519: ['EdDSA', 'Ed25519'],
};
const ALL_ALGORITHMS: ReadonlySet<unknown> = new Set(Object.values(ALGORITHMS).flat());
/** A SPIFFE bundle marks its keys for JWTs in its own way, and also has those of its CA. */
const SIGNING_USES: ReadonlySet<unknown> = new Set(['sig', 'jwt-svid']);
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
  const isForSignatures = SIGNING_USES.has(use) && Array.isArray(uses) && uses.includes('verify');
  const object = isForSignatures && d === undefined ? importKey(entry) : undefined;
  if (object === undefined) return undefined;
  const { modulusLength = MIN_RSA_BITS, namedCurve } = object.asymmetricKeyDetails ?? {};
  const allowed = ALGORITHMS[namedCurve ?? object.asymmetricKeyType ?? ''] ?? [];
  const algorithms = allowed.filter((name) => name === (alg ?? name));
  if (algorithms.length === 0 || modulusLength < MIN_RSA_BITS) return undefined;
  const text = object.export({ type: 'spki', format: 'der' }).toString('base64');
  return { id: typeof kid === 'string' ? kid : undefined, algorithms, object, text };
}

function importKey(entry: unknown): KeyObject | undefined {
  try {
    if (isObject(entry)) return createPublicKey({ key: entry, format: 'jwk' });
    return typeof entry === 'string' ? createPublicKey(entry) : undefined;
  } catch {
    return undefined;
  }
}
