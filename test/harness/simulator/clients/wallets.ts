/** The tokens that the simulated clients hold. */
import type { Access } from '../../../../src/host/access.ts';
import type { Sender } from '../../../../src/kv/access/access-operations.ts';

/** The client number of the world itself, which is the admin too. */
export const WORLD = 0;

export const ADMIN: Sender = { name: 'admin' };

const HASH_DIGITS = 64;

/** The tokens that each client was ever given. It forgets none, also those that were revoked. */
export class Wallets {
  readonly #hashes = new Map<number, string[]>();
  #issued = 0;
  #uses = 0;

  issue(client: number): string {
    this.#issued += 1;
    const hash = this.#issued.toString(16).padStart(HASH_DIGITS, '0');
    this.#hashes.set(client, [hash, ...(this.#hashes.get(client) ?? [])]);
    return hash;
  }

  /** As whom the replica lets the client in. `'refused'`: it knows none of the client's tokens. */
  senderOf(client: number, { isOn, tokens, users }: Access): Sender | undefined | 'refused' {
    if (client === WORLD) return ADMIN;
    if (!isOn) return undefined;
    const user = users.get(`c${client}`);
    if (user !== undefined) return { name: `user:c${client}`, issuedRevision: user.issuedRevision };
    for (const hash of this.#hashes.get(client) ?? []) {
      const token = tokens.get(hash);
      if (token === undefined) continue;
      // Takes turns with the replaced secrets, even expired ones, as a lagging replica would allow.
      const secrets = [token, ...(token.replaced ?? [])];
      this.#uses += 1;
      const { issuedRevision } = secrets[this.#uses % secrets.length] ?? token;
      const jwt = this.#uses % 3 === 0 ? { subject: `job ${this.#uses}` } : {};
      return { name: token.name, issuedRevision, ...jwt };
    }
    return 'refused';
  }
}
