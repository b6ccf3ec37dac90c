/** Corrupts a replica's data, forcing it to recover from its peers before it can vote again. */
import { damage } from '../damage/damage.ts';
import { isSuspect, type Member } from './members.ts';

/** Flips bits in a stopped replica's log or state files, and describes the damage. */
export function flipSomeBits(dataDir: string): string {
  const files = ['journal', 'table', 'segment', 'checkpoint'] as const;
  return damage(dataDir, { what: 'flip', files, random: Math.random });
}

/** Throws if replica `id` could not recover from its peers after its data is corrupted. */
export function checkRepairable(id: number, members: readonly Member[]): void {
  const others = members.filter((member) => member.id !== id);
  const unhealthy = others.find((member) => !isHealthy(member));
  if (unhealthy !== undefined) {
    throw new Error(
      `replica ${id} was not damaged, because replica ${unhealthy.id} is not healthy ` +
        `(${stateOf(unhealthy)}) and damage to both could destroy the cluster. Wait until the status ` +
        'shows that it follows the leader, or heal',
    );
  }
  if (2 * others.length <= members.length) {
    throw new Error(`replica ${id} was not damaged: too few other replicas could repair it`);
  }
}

/** Whether a member is healthy. Being ready is not enough: a joining replica cannot vote yet. */
function isHealthy({ role, status }: Member): boolean {
  return status?.ready === true && role !== 'joining' && role !== 'suspect';
}

function stateOf(member: Member): string {
  const { role, state, status } = member;
  if (state !== 'running') return state;
  if (isSuspect(member)) return 'suspect';
  if (status === undefined) return 'does not answer';
  return status.reasons[0] ?? `${role}, without a vote`;
}
