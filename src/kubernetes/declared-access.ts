/**
 * Makes the cluster's tokens and quotas those of the values, and leaves all others alone. The
 * cluster marks declared tokens itself. Declared quotas are listed in the record before they are set.
 */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { drawTokenText, isTokenText } from '../api/access/token-text.ts';
import type { ListedToken, Permissions } from '../client/routes/auth.ts';
import { UsageError } from '../process/exit-status.ts';
import { type ClusterRecord, mayRun, ordersCluster, restoredRevision } from './cluster-record.ts';
import { type DeclaredToken, hasSecret, type TokenWithSecret } from './declarations.ts';
import type { Hook } from './hook.ts';
import { askIfReachable } from './optional-question.ts';
import type { Plan } from './release.ts';
import type { Replicas } from './replicas.ts';
import { DONE, type Progress } from './steps.ts';

/** The record remembers this many quotas that have left the values. A ConfigMap holds 1 MiB. */
const MAX_DROPPED_QUOTAS = 1_000;
const droppedSchema = z.array(z.tuple([z.string(), z.number()]));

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
  const marks: string[] = [];
  for (const token of Object.values(plan.tokens)) {
    const listed = tokens.find(({ name }) => name === token.name);
    if (hasSecret(token)) await provideToken(hook, replicas, token, listed);
    else marks.push(await provideWithoutSecret(hook, replicas, token, listed));
  }
  await hook.objects.keepClaims('revoked', marks);
}

/** Only the cluster that a restore replaces knows which secrets were revoked after the backup. */
export async function noteRevokedTokens(hook: Hook): Promise<Progress> {
  const { objects, plan } = hook;
  const record = await objects.record();
  const tokens = Object.values(plan.tokens).filter(hasSecret);
  if (tokens.length === 0 || !mayRun(record) || !ordersCluster(plan, record)) return DONE;
  // Read first, because the question is skipped if it fails.
  const secrets = new Map<string, string>();
  for (const { name, secretName } of tokens) {
    const kept = await objects.tokenSecret(secretName);
    if (kept?.cluster === record.cluster && isTokenText(name, kept.token))
      secrets.set(name, kept.token);
  }
  const revoked = new Set<string>();
  await askIfReachable(hook, 'which tokens were revoked by hand', async (replicas) => {
    for (const [name, secret] of secrets)
      if ((await replicas.tryToken(secret)) === 'refused') revoked.add(name);
  });
  await objects.claim('revoked', [...revoked]);
  return DONE;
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
  { secretName, ...token }: TokenWithSecret,
  listed: ListedToken | undefined,
): Promise<void> {
  const record = await objects.record();
  const { cluster } = record;
  const kept = await objects.tokenSecret(secretName);
  const former = kept !== undefined && isTokenText(token.name, kept.token) ? kept.token : undefined;
  const verdict =
    former === undefined || listed === undefined ? 'refused' : await replicas.tryToken(former);
  // A secret that this cluster or its source once accepted was revoked by hand, maybe after a leak.
  // One that is newer than the source is kept, so that its pods continue.
  const wasAccepted =
    kept !== undefined &&
    (kept.cluster === cluster || kept.since <= (restoredRevision(record) ?? -1));
  const revoked = await objects.claim('revoked', []);
  const isRevoked = (verdict === 'refused' && wasAccepted) || revoked.includes(token.name);
  const others = revoked.filter((one) => one !== unknownSecretMark(token, record));
  if (others.length < revoked.length) await objects.keepClaims('revoked', others);
  const text = former === undefined || isRevoked ? drawTokenText(token.name) : former;
  if (text !== former || verdict !== 'accepted' || !hasRights(token, listed)) {
    await replicas.declareToken({ ...token, declaredSecret: text });
    pace.say(`declared the token ${token.name}, for the Secret ${secretName}`);
  }
  // Without the namespace, so that a copy of it cannot reach this cluster.
  const files = { token: text, 'ca.crt': replicas.ca, endpoint: `https://${plan.name}:7600` };
  const since = text === kept?.token ? kept.since : await replicas.revision();
  await objects.applyTokenSecret(
    secretName,
    files,
    { cluster, since, tls: plan.tls.name },
    plan.labels,
  );
}

/**
 * Gives the token a secret that is thrown away, which revokes any that a Secret or a backup had.
 * That cuts off the token's streams and writes, so the mark that is returned makes it happen once.
 */
async function provideWithoutSecret(
  { objects, pace }: Hook,
  replicas: Replicas,
  token: DeclaredToken,
  listed: ListedToken | undefined,
): Promise<string> {
  const { name } = token;
  const mark = unknownSecretMark(token, await objects.record());
  if (listed === undefined || !(await objects.claim('revoked', [])).includes(mark)) {
    await replicas.declareToken({ name, ...rightsOf(token), declaredSecret: drawTokenText(name) });
    pace.say(`declared the token ${name}, without a Secret`);
  } else if (!hasRights(token, listed)) {
    await replicas.changeToken({ name, ...rightsOf(token) });
    pace.say(`changed the token ${name}`);
  }
  return mark;
}

function unknownSecretMark({ name }: DeclaredToken, { cluster }: ClusterRecord): string {
  return `${name}@${cluster}`;
}

function hasRights(token: DeclaredToken, listed: ListedToken | undefined): boolean {
  return isDeepStrictEqual(rightsOf(token), listed && rightsOf(listed));
}

function rightsOf({ bytesPerSecond, ratePerSecond, rules }: Permissions): Permissions {
  return { rules, ratePerSecond, bytesPerSecond };
}

async function applyQuotas({ objects, pace, plan }: Hook, replicas: Replicas): Promise<void> {
  const wanted = plan.quotas.map(({ prefix }) => prefix);
  const owned = await objects.claim('quotas', wanted);
  const returned = returnedQuotas(await objects.record());
  if (owned.length + returned.length === 0) return;
  const present = new Map((await replicas.quotas()).map((one) => [one.prefix, one]));
  for (const prefix of new Set([...owned, ...returned])) {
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
  const left = owned.filter((prefix) => !wanted.includes(prefix));
  if (left.length === 0) return;
  const revision = await replicas.revision();
  const record = await objects.record();
  const dropped = [
    ...droppedQuotas(record).filter(([prefix]) => !left.includes(prefix)),
    ...left.map((prefix) => [prefix, revision]),
  ].slice(-MAX_DROPPED_QUOTAS);
  await objects.writeRecord({
    ...record,
    quotas: JSON.stringify(wanted),
    dropped: JSON.stringify(dropped),
  });
}

function droppedQuotas({ dropped }: ClusterRecord): z.infer<typeof droppedSchema> {
  return droppedSchema.parse(JSON.parse(dropped || '[]'));
}

/** Those that left the values after the backup. Once the Service is open, they may be made by hand. */
function returnedQuotas(record: ClusterRecord): readonly string[] {
  const restored = restoredRevision(record);
  if (record.phase !== 'growing' || restored === undefined) return [];
  return droppedQuotas(record).flatMap(([prefix, revision]) => (revision > restored ? prefix : []));
}
