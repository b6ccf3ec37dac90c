/** The issuers of JWTs that this process trusts. Their code and `jose` are loaded with the first. */
import type { Jwts, SentJwt } from '../api/jwt/sent-jwt.ts';
import type { Issuer, JwtVerifier } from '../api/jwt/verifier.ts';
import type { Config } from '../config/config.ts';
import type { Logger } from '../monitoring/logger.ts';
import { type Notice, notice } from '../notices/notice.ts';
import { messageOf } from '../runtime/errors.ts';

type Settings = Pick<Config, 'jwt'>;

export type ReadIssuers =
  | { readonly type: 'issuers'; readonly issuers: readonly Issuer[] }
  | { readonly type: 'refused'; readonly problems: readonly string[] };

/** Checks the files of all issuers. Sends no request, so it succeeds while an issuer is down. */
export async function readIssuers({ jwt }: Settings): Promise<ReadIssuers> {
  const issuers: Issuer[] = [];
  const problems: string[] = [];
  for (const [index, settings] of (jwt.issuers ?? []).entries()) {
    const { readFiles } = await import('../api/jwt/key-source.ts');
    try {
      issuers.push({ settings, keys: await readFiles(settings) });
    } catch (error) {
      problems.push(`jwt.issuers.${index}: ${messageOf(error)}`);
    }
  }
  return problems.length > 0 ? { type: 'refused', problems } : { type: 'issuers', issuers };
}

export class JwtIssuers implements Jwts {
  #verifier: JwtVerifier | undefined;
  #count = 0;
  #notReloaded: readonly Notice[] = [];
  #reloading = Promise.resolve();

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  get warnings(): readonly Notice[] {
    return [...this.#notReloaded, ...(this.#verifier?.warnings ?? [])];
  }

  find(secret: string): SentJwt | undefined {
    return this.#verifier?.find(secret);
  }

  review(): boolean {
    return this.#verifier?.review() ?? false;
  }

  async use(issuers: readonly Issuer[]): Promise<void> {
    if (issuers.length > 0) this.#verifier ??= await newVerifier();
    this.#verifier?.configure(issuers);
    this.#count = issuers.length;
  }

  /** After SIGHUP. If one file is wrong, all issuers stay as they are. */
  reload(settings: Settings, logger: Pick<Logger, 'info'>): Promise<void> {
    this.#reloading = this.#reloading.then(async () => {
      const read = await readIssuers(settings);
      const detail = read.type === 'refused' ? read.problems.join('; ') : undefined;
      this.#notReloaded = detail === undefined ? [] : [notice('jwt_not_reloaded', { detail })];
      if (read.type === 'refused' || (this.isEmpty && read.issuers.length === 0)) return undefined;
      await this.use(read.issuers);
      return logger.info(`SIGHUP: jwt.issuers is reloaded, and lists ${this.#count}`);
    });
    return this.#reloading;
  }
}

async function newVerifier(): Promise<JwtVerifier> {
  const { JwtVerifier } = await import('../api/jwt/verifier.ts');
  const { loadKeys } = await import('../api/jwt/key-source.ts');
  const clock = { nowMs: () => performance.now() };
  return new JwtVerifier({ clock, loadKeys, wallMs: () => Date.now() });
}
