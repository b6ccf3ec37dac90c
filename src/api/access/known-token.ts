/** What a caller's secret or certificate stands for. */
import type { IssuedToken } from '../../kv/access/access-records.ts';
import type { Token } from '../../kv/access/rules.ts';
import { type Notice, notice } from '../../notices/notice.ts';

/**
 * An access token, or a user treated as one. Only stored tokens have an `issuedRevision`; the admin
 * token comes from the configuration.
 */
export interface KnownToken
  extends Token, Pick<Partial<IssuedToken>, 'createdRevision' | 'expiry' | 'issuedRevision'> {
  /** Set if the hash, revision and expiry are those of a secret that a renewal has replaced. */
  readonly isReplaced?: true;
  /** The subject of the JWT with which the caller has signed in as this token. */
  readonly subject?: string;
}

/** Tells the holder of an expired secret what has happened, and what to do. */
export function expiryNotice({ isReplaced, name }: KnownToken): Notice {
  return isReplaced === true
    ? notice(
        'old_secret_expired',
        { name },
        `this secret of the token "${name}" has expired after a renewal: use the new one`,
      )
    : notice(
        'token_expired',
        { name },
        `the token "${name}" has expired: an admin can renew it with "synod access renew ${name}"`,
      );
}
