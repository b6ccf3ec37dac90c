/**
 * Makes the cluster's tokens and quotas those of the values, and leaves all others alone. The
 * cluster marks declared tokens itself. Declared quotas are listed in the record before they are set.
 */
import { isDeepStrictEqual } from 'node:util';
import { drawTokenText, isTokenText } from '../api/access/token-text.ts';
import type { ListedToken, Permissions } from '../client/routes/auth.ts';
import { UsageError } from '../process/exit-status.ts';
import type { DeclaredToken } from './declarations.ts';
import type { Hook } from './hook.ts';
import type { Plan } from './release.ts';
import type { Replicas } from './replicas.ts';

export async function applyAccess(hook: Hook, replicas: Replicas): Promise<void> {
  const { pace, plan } = hook;
  const tokens = await replicas.tokens();
  refuseTakenNames(plan, tokens);
  for (const { declared, name } of tokens) {
    if (!declared || Object.hasOwn(plan.tokens, name)) continue;
    await replicas.revokeToken(name);
    pace.say(`revoked the token ${name}`);
  }
  await applyQuotas(hook, replicas);
  for (const token of Object.values(plan.tokens))
    await provideToken(
      hook,
      replicas,
      token,
      tokens.find(({ name }) => name === token.name),
    );
}

export function refuseTakenNames(plan: Plan, tokens: readonly ListedToken[]): void {
  const { name } =
    tokens.find((one) => !one.declared && Object.hasOwn(plan.tokens, one.name)) ?? {};
  if (name === undefined) return;
  throw new UsageError(
    `tokens.${name}: the cluster has a token of this name that was made by hand`,
    `choose another name, or run "kubectl exec ${plan.name}-1 -- synod access remove ${name} --yes" and upgrade again`,
  );
}

/** The Secret is written last, so that a pod which waits for it starts with a valid token. */
async function provideToken(
  { objects, pace, plan }: Hook,
  replicas: Replicas,
  { secretName, ...token }: DeclaredToken,
  listed: ListedToken | undefined,
): Promise<void> {
  const { cluster } = await objects.record();
  const kept = await objects.tokenSecret(secretName);
  const former = kept !== undefined && isTokenText(token.name, kept.token) ? kept.token : undefined;
  const verdict =
    former === undefined || listed === undefined ? 'refused' : await replicas.tryToken(former);
  // A secret that this cluster once accepted was revoked by hand, maybe after a leak. One that is
  // unknown to a restored cluster is kept, so that its pods continue.
  const isRevoked = verdict === 'refused' && kept?.cluster === cluster;
  const text = former === undefined || isRevoked ? drawTokenText(token.name) : former;
  if (verdict !== 'accepted' || !isDeepStrictEqual(rightsOf(token), listed && rightsOf(listed))) {
    await replicas.declareToken({ ...token, declaredSecret: text });
    pace.say(`declared the token ${token.name}, for the Secret ${secretName}`);
  }
  // Without the namespace, so that a copy of it cannot reach this cluster.
  const files = { token: text, 'ca.crt': replicas.ca, endpoint: `https://${plan.name}:7600` };
  await objects.applyTokenSecret(secretName, files, cluster, plan.labels);
}

function rightsOf({ bytesPerSecond, ratePerSecond, rules }: Permissions): Permissions {
  return { rules, ratePerSecond, bytesPerSecond };
}

async function applyQuotas({ objects, pace, plan }: Hook, replicas: Replicas): Promise<void> {
  const wanted = plan.quotas.map(({ prefix }) => prefix);
  const owned = await objects.claim('quotas', wanted);
  if (owned.length === 0) return;
  const present = new Map((await replicas.quotas()).map((one) => [one.prefix, one]));
  for (const prefix of owned) {
    if (wanted.includes(prefix) || !present.has(prefix)) continue;
    await replicas.deleteQuota(prefix);
    pace.say(`removed the quota of "${prefix}"`);
  }
  for (const { prefix, ...limits } of plan.quotas) {
    const { maxBytes, maxKeys } = present.get(prefix) ?? {};
    if (maxKeys === limits.maxKeys && maxBytes === limits.maxBytes) continue;
    await replicas.setQuota(prefix, limits);
    pace.say(`set the quota of "${prefix}"`);
  }
  await objects.keepClaims('quotas', wanted);
}
