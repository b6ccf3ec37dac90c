/** What access control knows of JWTs. The rest of this folder is loaded only for an issuer. */

/** `why` is for the log alone, and a `subject` is given only if the issuer has signed it. */
export type JwtVerdict =
  | { readonly type: 'accepted'; readonly token: string; readonly subject: string }
  | {
      /** A JWT is `unchecked` until the issuer's keys are known and its signature is verified. */
      readonly type: 'refused' | 'expired' | 'unchecked';
      readonly why: string;
      readonly subject?: string;
    };

/** A JWT that a caller has sent. It outlives its place in the cache, as a stream needs it to. */
export interface SentJwt {
  /**
   * Judges by the current time, settings and keys, cheaply enough for every check of a right. It
   * changes state: if it accepts the JWT, `Jwts.review` will report when that JWT expires.
   */
  judge(): JwtVerdict;
  /** Calls `done` once, perhaps synchronously. Under load, the JWT may still be unchecked. */
  check(address: string, done: () => void): void;
}

export interface Jwts {
  /** `undefined` if the secret does not have the form of a JWT. */
  find(secret: string): SentJwt | undefined;
  /** Call it regularly. Returns whether a JWT that was accepted may have ceased to be. */
  review(): boolean;
}

/**
 * A JWT as one request sees it: once accepted, it stays so until the next review, which ends the
 * request. If it lost its rights earlier, a watch or a list would leave keys out and go on.
 */
export function heldJwt(jwt: SentJwt, reviews: () => number): SentJwt {
  let [verdict, review] = [jwt.judge(), reviews()];
  return {
    judge() {
      if (verdict.type !== 'accepted' || review !== reviews())
        [verdict, review] = [jwt.judge(), reviews()];
      return verdict;
    },
    check: (address, done) => jwt.check(address, done),
  };
}
