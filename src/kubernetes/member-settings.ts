/** Gives the members the priorities and read leases of the values, and resets those that left them. */
import type { Hook } from './hook.ts';
import { idsUpTo } from './release.ts';
import type { Replicas } from './replicas.ts';

const FIELDS = ['priority', 'readLeaseMs'] as const;

export async function applyMemberSettings(
  { objects, plan }: Hook,
  replicas: Replicas,
): Promise<void> {
  const wanted = Object.entries(plan.members).flatMap(([id, settings]) =>
    Object.keys(settings).map((field) => `${id}.${field}`),
  );
  const owned = await objects.claim('members', wanted);
  if (owned.length === 0) return;
  const settingsOf = (id: number) =>
    FIELDS.filter((field) => owned.includes(`${id}.${field}`)).map(
      (field) => [field, plan.members[id]?.[field] ?? 0] as const,
    );
  const settings = Object.fromEntries(
    idsUpTo(plan.replicas).map((id) => [id, Object.fromEntries(settingsOf(id))]),
  );
  await replicas.checkMembers(plan.replicas, settings);
  await replicas.applyMembers(plan.replicas, settings);
  await objects.keepClaims('members', wanted);
}
