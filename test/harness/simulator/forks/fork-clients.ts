/**
 * The clients of a world that forks. No model can follow two histories, so each history uses the
 * world's features under its own name, and nothing may ever show both names.
 */
import type { Host } from '../../../../src/host/host.ts';
import type { Operation } from '../../../../src/kv/operation.ts';
import { takeBackup } from '../backups/taken-backup.ts';
import { ADMIN } from '../clients/wallets.ts';
import { check } from '../ghost/invariant.ts';
import type { HealedWorld } from '../liveness/healed-world.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import { has } from '../swarm/features.ts';
import { FIRST, SECOND } from './fork-ghost.ts';

const DEADLINE_TICKS = 300;
const DAY_MS = 86_400_000;

export function putOf(key: string): Operation {
  return { type: 'put', key, value: Uint8Array.of(1), contentType: 'a/b', prev: false };
}

function hashOf(name: string): string {
  return name.charCodeAt(0).toString(16).padStart(64, 'f');
}

export class ForkClients {
  readonly #world: HealedWorld;

  constructor(world: HealedWorld) {
    this.#world = world;
  }

  /** What a history writes besides its key. */
  operationsOf(name: string, revision: number): readonly Operation[] {
    const { plan } = this.#world;
    const operations: readonly (Operation | false)[] = [
      has(plan, 'tokens') && { type: 'tokenCreate', name, rules: [], hash: hashOf(name) },
      has(plan, 'quotas') && { type: 'quotaDelete', prefix: '' },
      has(plan, 'quotas') && { type: 'quotaSet', prefix: name, maxKeys: 1, maxBytes: undefined },
      has(plan, 'locks') && { type: 'lockAcquire', name, ttlMs: DAY_MS, waitMs: 0 },
      has(plan, 'etcdOperations') && { type: 'compact', revision },
    ];
    return operations.filter((operation) => operation !== false);
  }

  write(
    { host }: SimulatedReplica,
    operation: Operation,
    done?: (isApplied: boolean) => unknown,
  ): void {
    const { plan, probes } = this.#world;
    const by = has(plan, 'tokens') ? ADMIN : undefined;
    host?.write(operation, { deadlineMs: DEADLINE_TICKS * plan.limits.tickMs, by }, (outcome) => {
      const answer = outcome.type === 'applied' ? outcome.answer.type : undefined;
      if (answer === 'lockHeld' || answer === 'compacted') probes.reached(answer);
      done?.(answer !== undefined);
    });
  }

  watch({ host, id }: SimulatedReplica): void {
    if (!has(this.#world.plan, 'watches') || host?.replica === undefined) return;
    const watched = { type: 'prefix', prefix: '' } as const;
    const watch = host.watch({ watched, after: host.revision, withBefore: false });
    const seen = new Set<string>();
    const pull = (): void =>
      watch.pull((error, result) => {
        if (error !== undefined || result.type !== 'changes') return;
        for (const { key } of result.changes) seen.add(key);
        const isMixed = seen.has(FIRST) && seen.has(SECOND);
        check(!isMixed, 'I31: no watch reports two histories', `replica ${id}`);
        this.#world.probes.reached('watchTold');
        pull();
      });
    pull();
  }

  /** Call it once the second history exists. The first has no quorum any more. */
  backUp(at: SimulatedReplica): void {
    const { plan, probes } = this.#world;
    if (!has(plan, 'backups')) return;
    takeBackup(at, (backup) => {
      if (typeof backup === 'string') return;
      const isMixed = backup.items.has(FIRST) && backup.items.has(SECOND);
      check(!isMixed, 'I31: no backup has writes of two histories', `replica ${at.id}`);
      probes.reached('backupTaken');
    });
  }

  checkForgotten(host: Host): void {
    const isKept = host.access().tokens.has(hashOf(FIRST)) || host.quotas().has(FIRST);
    check(!isKept, 'I31: no token or quota outlives its history', `replica ${host.replicaId}`);
  }
}
