/** A model of what the chart declares in one cluster, and of what operators add by hand. */
import type { NewToken } from '../../src/client/routes/auth.ts';
import type { QuotaLimits } from '../../src/client/routes/quotas.ts';
import type { MemberSettings } from '../../src/kubernetes/declarations.ts';
import type { Replicas } from '../../src/kubernetes/replicas.ts';

export interface ModelAccess {
  readonly tokens: Map<string, NewToken>;
  readonly quotas: Map<string, QuotaLimits>;
  readonly members: MemberSettings;
  readonly destinations: Set<string>;
  /** Stands for the revision too. */
  writes: number;
}

export function emptyAccess(): ModelAccess {
  return { tokens: new Map(), quotas: new Map(), members: {}, destinations: new Set(), writes: 0 };
}

type Call = <T>(use: (access: ModelAccess) => T) => Promise<T>;

/** `call` reaches the cluster, and may fail before or after it has. */
export function accessCalls(
  call: Call,
): Omit<Replicas, 'applyMembers' | 'tryCredentials' | 'viewOf'> {
  const write = (change: (access: ModelAccess) => unknown): Promise<void> =>
    call((access) => {
      access.writes += 1;
      change(access);
    });
  return {
    ca: 'the CA',
    checkMembers: () => call(() => undefined),
    revision: () => call(({ writes }) => writes),
    tokens: () =>
      call(({ tokens }) =>
        [...tokens.values()].map(({ declaredSecret, name, rules }) => ({
          name,
          rules,
          createdRevision: 1,
          etag: '1',
          ...(declaredSecret !== undefined && { declared: true as const }),
        })),
      ),
    tryToken: (text) =>
      call(({ tokens }) =>
        [...tokens.values()].some((one) => one.declaredSecret === text) ? 'accepted' : 'refused',
      ),
    declareToken: (token) => write(({ tokens }) => tokens.set(token.name, token)),
    changeToken: (token) =>
      write(({ tokens }) => tokens.set(token.name, { ...tokens.get(token.name), ...token })),
    revokeToken: (name) => write(({ tokens }) => tokens.delete(name)),
    quotas: () =>
      call(({ quotas }) =>
        [...quotas].map(([prefix, limits]) => ({
          prefix,
          keys: 0,
          bytes: 0,
          etag: '1',
          ...limits,
        })),
      ),
    setQuota: (prefix, limits) => write(({ quotas }) => quotas.set(prefix, limits)),
    deleteQuota: (prefix) => write(({ quotas }) => quotas.delete(prefix)),
    destinations: () => call(({ destinations }) => [...destinations]),
    retireDestination: (name) => write(({ destinations }) => destinations.delete(name)),
  };
}
