/** An issuer of JWTs, and a verifier that trusts it, with clocks that only the test moves. */
import { generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { parseKeys } from '../../../src/api/jwt/public-keys.ts';
import type { JwtVerdict, SentJwt } from '../../../src/api/jwt/sent-jwt.ts';
import { JwtVerifier } from '../../../src/api/jwt/verifier.ts';
import type { IssuerSettings } from '../../../src/config/jwt-settings.ts';

export const ISSUER = 'https://issuer.example';
export const SUBJECT = 'system:serviceaccount:shop:web';
export const NOW_S = 1_800_000_000;
export const LIFE_S = 600;
export const SETTINGS = {
  issuer: ISSUER,
  audience: 'synod',
  keysUrl: `${ISSUER}/keys`,
  rules: [{ subject: SUBJECT, token: 'web' }],
} satisfies IssuerSettings;

export function encoded(part: object): string {
  return (Buffer.isBuffer(part) ? part : Buffer.from(JSON.stringify(part))).toString('base64url');
}

export function claimsWith(claims: object = {}): object {
  return { iss: ISSUER, aud: 'synod', sub: SUBJECT, exp: NOW_S + LIFE_S, ...claims };
}

/** Signs without `jose`, which would refuse to make most of the wrong JWTs. */
export class SigningKey {
  readonly id: string;
  readonly pair: { readonly publicKey: KeyObject; readonly privateKey: KeyObject };

  constructor(id: string, pair = generateKeyPairSync('ec', { namedCurve: 'P-256' })) {
    this.id = id;
    this.pair = pair;
  }

  toString(): string {
    return this.id;
  }

  get pem(): string {
    return this.pair.publicKey.export({ type: 'spki', format: 'pem' }).toString();
  }

  get jwk(): object {
    return { kid: this.id, ...this.pair.publicKey.export({ format: 'jwk' }) };
  }

  /** A `Buffer` is the whole payload. */
  sign(claims: object = {}, header: object = {}): string {
    const { privateKey: key } = this.pair;
    const head = { alg: key.asymmetricKeyType === 'rsa' ? 'RS256' : 'ES256', ...header };
    const payload = Buffer.isBuffer(claims) ? claims : claimsWith(claims);
    const signed = `${encoded({ kid: this.id, ...head })}.${encoded(payload)}`;
    const hash = key.asymmetricKeyType === 'ed25519' ? null : `sha${head.alg.slice(2)}`;
    const signature = sign(hash, Buffer.from(signed), { key, dsaEncoding: 'ieee-p1363' });
    return `${signed}.${encoded(signature)}`;
  }
}

export function jwksOf(...keys: readonly SigningKey[]): string {
  return JSON.stringify({ keys: keys.map(({ jwk }) => jwk) });
}

/** The issuer publishes `key`, until the test changes `issuer.published`. */
export function trustedIssuer(settings: Partial<IssuerSettings> = {}, isDown = false) {
  const key = new SigningKey('first');
  const time = { ms: 0 };
  const issuer = { published: jwksOf(key), isDown, requests: new Array<string | undefined>() };
  const verifier = new JwtVerifier({
    clock: { nowMs: () => time.ms },
    wallMs: () => NOW_S * 1000 + time.ms,
    async loadKeys({ keysUrl }) {
      issuer.requests.push(keysUrl);
      if (issuer.isDown) throw new Error('connection refused');
      return parseKeys(issuer.published);
    },
  });
  const configure = (changed: Partial<IssuerSettings>): void =>
    verifier.configure([{ settings: { ...SETTINGS, ...changed } }]);
  configure(settings);
  const find = (jwt: string): SentJwt => {
    const sent = verifier.find(jwt);
    if (sent === undefined) throw new Error('this does not have the form of a JWT');
    return sent;
  };
  const judge = (jwt: string, address = ''): Promise<JwtVerdict> => {
    const sent = find(jwt);
    return new Promise((resolve) => sent.check(address, () => resolve(sent.judge())));
  };
  return { configure, find, issuer, judge, key, time, verifier };
}
