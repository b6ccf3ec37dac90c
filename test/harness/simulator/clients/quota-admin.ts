/**
 * An admin who keeps setting nested quotas close to the current usage, above it or below it, and
 * deletes them again. The admin also undoes recent revisions, with a transaction as `synod undo`
 * sends it.
 */
import type { AdminOperation, Operation } from '../../../../src/kv/operation.ts';
import type { Action, Guard } from '../../../../src/kv/transactions/transaction.ts';
import type { ChosenLog } from '../ghost/chosen-log.ts';
import { check } from '../ghost/invariant.ts';
import { areSameQuotas } from '../ghost/model/quota-model.ts';
import { Random } from '../random.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { AdminConditions } from './admin-conditions.ts';
import type { LeaseClientOptions } from './lease-client.ts';
import { WORLD } from './wallets.ts';
import { identifyingGuard } from './writes.ts';

interface QuotaAdminOptions extends Omit<LeaseClientOptions, 'holders' | 'number' | 'ttlsMs'> {
  readonly log: ChosenLog;
  /** Decides which limit a change keeps. Absent if each one sets both. */
  readonly keeps: Random | undefined;
  readonly conditions: AdminConditions;
}

const MAX_UNDONE_REVISIONS = 10;

export class QuotaAdmin {
  readonly #options: QuotaAdminOptions;
  #isStopped = false;

  constructor(options: QuotaAdminOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#isStopped = true;
  }

  think(): void {
    const { choices, replicas, thinkMs, time } = this.#options;
    const random = new Random(this.#options.random.integer(32));
    time.after(random.next() * thinkMs, () => {
      if (this.#isStopped) return;
      const up = replicas.filter(({ isUp }) => isUp);
      for (const replica of up) this.#checkReport(replica);
      if (up.length > 0 && choices.makes('operation')) this.#act(random, random.pick(up));
      else this.think();
    });
  }

  #checkReport({ host, id }: SimulatedReplica): void {
    const replica = host?.replica;
    if (replica === undefined || replica.isStopped) return;
    const slot = replica.store.appliedUpTo;
    check(
      areSameQuotas(replica.quotas, this.#options.log.resultOf(slot)?.quotas),
      'I32: a replica reports the quotas of its last slot',
      `slot ${slot} at replica ${id}`,
    );
  }

  #act(random: Random, at: SimulatedReplica): void {
    const { calls, conditions, deadlineMs, log, probes } = this.#options;
    const isUndo = random.chance(0.4);
    calls.write(
      { client: WORLD, at, deadlineMs },
      (number) =>
        isUndo ? this.#undo(random, number) : conditions.add(this.#change(random), log.model),
      (outcome) => {
        const isRefused = outcome.type === 'applied' && outcome.answer.type === 'quotaExceeded';
        if (isUndo && isRefused) probes.reached('undoOverQuota');
        this.think();
      },
    );
  }

  #change(random: Random): AdminOperation {
    const { keys, log } = this.#options;
    const prefix = random.pick(['', 'k', random.pick(keys)]);
    if (random.chance(0.25)) return { type: 'quotaDelete', prefix };
    const usedBytes = log.model.quotas.get(prefix)?.bytes ?? 0;
    const maxKeys = random.chance(0.5) ? random.between(0, keys.length) : undefined;
    const nearBytes = random.pick([random.between(0, 2 * usedBytes + 100), usedBytes]);
    const maxBytes = random.chance(0.7) ? nearBytes : undefined;
    const keeps = this.#options.keeps?.pick([false, 'keys', 'bytes'] as const);
    return { type: 'quotaSet', prefix, maxKeys, maxBytes, ...(keeps && { keeps }) };
  }

  #undo(random: Random, number: number): Operation {
    const { model } = this.#options.log;
    const revision = model.revision - random.between(1, MAX_UNDONE_REVISIONS);
    const guards: Guard[] = [identifyingGuard(number)];
    const whenMet: Action[] = [];
    for (const key of this.#options.keys) {
      const [old, current] = [model.itemAt(key, revision), model.itemAt(key, model.revision)];
      if (old === current) continue;
      guards.push({ type: 'revision', key, comparison: '=', operand: current?.revision ?? 0 });
      if (old === undefined) whenMet.push({ type: 'delete', key });
      else whenMet.push({ type: 'put', key, value: old.value, contentType: old.contentType });
    }
    return { type: 'transaction', guards, whenMet };
  }
}
