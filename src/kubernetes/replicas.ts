/** What the Jobs ask of the replicas, as the admin. They bypass the Service, which may be closed. */
import { applyMembers } from '../cli/cluster/apply/reconciliation.ts';
import type { UpgradeView } from '../cli/cluster/upgrade-obstacle.ts';
import { type Client, connect, SynodError } from '../client/client.ts';
import { type ListedToken, type NewToken, type Token } from '../client/routes/auth.ts';
import type { ClusterStatus } from '../client/routes/cluster.ts';
import type { Quota, QuotaLimits } from '../client/routes/quotas.ts';
import { CommandError, EXIT, UsageError } from '../process/exit-status.ts';
import { messageOf } from '../runtime/errors.ts';
import { tryCredentials } from './credential-trial.ts';
import type { MemberSettings } from './declarations.ts';
import { idsUpTo, type PodMember } from './release.ts';
import type { Credentials } from './secrets.ts';

/** The cluster as one replica sees it. */
export interface View
  extends UpgradeView, Pick<ClusterStatus, 'reasons' | 'leader' | 'warningCodes'> {}

export type Replicas = Pick<PodReplicas, keyof PodReplicas>;

interface ReplicasOptions {
  readonly count: number;
  readonly memberOf: (id: number) => PodMember;
  readonly credentials: Credentials;
  readonly log: (line: string) => void;
}

const STATUS_MS = 2_000;
const APPLY_MS = 60_000;

export function unready(reason: string): View {
  const unknown = { leader: null, level: 0, members: [], quorums: null, replica: 0 };
  return { ready: false, reasons: [reason], ...unknown };
}

export class PodReplicas {
  readonly ca: string;
  readonly #options: ReplicasOptions;

  constructor(options: ReplicasOptions) {
    this.ca = options.credentials.ca;
    this.#options = options;
  }

  /** A replica that does not respond is reported as not ready. */
  viewOf(id: number): Promise<View> {
    return this.#call(({ cluster }) => cluster.status({ timeoutMs: STATUS_MS }), {
      ids: [id],
    }).catch((error: unknown) => unready(messageOf(error)));
  }

  tryCredentials(id: number, isSwitched: boolean): Promise<string | undefined> {
    return tryCredentials(this.#options.memberOf(id), this.#options.credentials, isSwitched);
  }

  /** Makes the first `count` pods the members. Rejects if that is not finished. */
  applyMembers(count: number, settings: MemberSettings = {}): Promise<void> {
    return this.#reconcile(count, settings, false);
  }

  /** Throws a `UsageError` if the cluster would refuse these settings. */
  checkMembers(count: number, settings: MemberSettings): Promise<void> {
    return this.#reconcile(count, settings, true).catch((error: unknown) => {
      const isRefused = error instanceof CommandError && error.status === EXIT.failed;
      throw isRefused ? new UsageError(`members: ${error.message}`) : error;
    });
  }

  /** At least the revision of every change that has been acknowledged. */
  async revision(): Promise<number> {
    return (await this.#call(({ cluster }) => cluster.status({ linearizable: true }))).revision;
  }

  tokens(): Promise<readonly ListedToken[]> {
    return this.#call(async ({ auth }) => {
      const all: ListedToken[] = [];
      let cursor: string | undefined;
      do {
        const { next, tokens } = await auth.status({ cursor });
        all.push(...tokens);
        cursor = next;
      } while (cursor !== undefined);
      return all;
    });
  }

  /** `unknown` while access control is off. A secret that a renewal has replaced counts as refused. */
  async tryToken(token: string): Promise<'accepted' | 'refused' | 'unknown'> {
    try {
      const { enabled, remaining } = await this.#call(({ auth }) => auth.self(), { token });
      if (!enabled) return 'unknown';
      return remaining === undefined ? 'accepted' : 'refused';
    } catch (error) {
      if (error instanceof SynodError && error.status === 401) return 'refused';
      if (error instanceof SynodError && error.status === 429) return 'accepted';
      throw error;
    }
  }

  declareToken(token: NewToken): Promise<void> {
    return this.#declare(`tokens.${token.name}`, ({ auth }) => auth.tokenAdd(token));
  }

  /** Keeps the token's secret, and so its streams and the writes that are under way. */
  changeToken(token: Token): Promise<void> {
    const { bytesPerSecond = null, name, ratePerSecond = null, rules } = token;
    return this.#declare(`tokens.${name}`, ({ auth }) =>
      auth.tokenUpdate(name, { rules, ratePerSecond, bytesPerSecond }),
    );
  }

  async revokeToken(name: string): Promise<void> {
    await this.#call(({ auth }) => auth.tokenDelete(name));
  }

  async quotas(): Promise<readonly Quota[]> {
    return (await this.#call(({ quotas }) => quotas.list())).quotas;
  }

  setQuota(prefix: string, limits: QuotaLimits): Promise<void> {
    return this.#declare(`the quota of "${prefix}"`, ({ quotas }) => quotas.set(prefix, limits));
  }

  async deleteQuota(prefix: string): Promise<void> {
    await this.#call(({ quotas }) => quotas.delete(prefix));
  }

  async destinations(): Promise<readonly string[]> {
    const status = await this.#call(({ cluster }) => cluster.status({ linearizable: true }));
    return status.backupDestinations?.map(({ name }) => name) ?? [];
  }

  async retireDestination(name: string): Promise<void> {
    await this.#call(({ maintenance }) => maintenance.retireDestination(name));
  }

  async #reconcile(count: number, settings: MemberSettings, dryRun: boolean): Promise<void> {
    const { log, memberOf } = this.#options;
    const members = idsUpTo(count).map((id) => ({ ...memberOf(id), ...settings[id] }));
    await this.#call(({ cluster }) =>
      applyMembers(cluster, members, { waitMs: APPLY_MS, dryRun, log }),
    );
  }

  /** A refusal that waiting cannot end needs other values. */
  async #declare(what: string, use: (client: Client) => Promise<unknown>): Promise<void> {
    await this.#call(use).catch((error: unknown) => {
      const isFinal =
        error instanceof SynodError && !error.retryable && (error.status ?? 500) < 500;
      throw isFinal ? new UsageError(`${what}: ${error.message}`) : error;
    });
  }

  async #call<T>(
    use: (client: Client) => Promise<T>,
    { ids = idsUpTo(this.#options.count), token = this.#options.credentials.token } = {},
  ): Promise<T> {
    const {
      credentials: { ca, cert, key },
      memberOf,
    } = this.#options;
    const client = connect(
      ids.map((id) => memberOf(id).clientUrl),
      { ca, cert, key, token },
    );
    try {
      return await use(client);
    } finally {
      await client.close();
    }
  }
}
