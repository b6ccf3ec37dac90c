/** A simple store for the examples in the tests of `apply`. */
import assert from 'node:assert/strict';
import type { CommandAnswer } from '../../src/kv/answer.ts';
import type { ApplyContext, ApplyRules, View } from '../../src/kv/apply-context.ts';
import { applySteps } from '../../src/kv/apply.ts';
import type { Item } from '../../src/kv/item.ts';
import { isInRange, type KeyRange } from '../../src/kv/key-range.ts';
import { DEFAULT_LEASE_LIMITS } from '../../src/kv/leases/lease-operations.ts';
import type { Condition, Operation } from '../../src/kv/operation.ts';
import { runAnnouncing } from './announced-reads.ts';
import { NO_ACCESS_CONTROL } from '../../src/kv/access/access-records.ts';
import { rulesAt } from '../../src/levels/applying-table.ts';
import { NEWEST_LEVEL } from '../../src/paxos/cluster-level.ts';
import { expanded } from '../../src/kv/range-deletes/bulk-deletes.ts';

export const limits = { changedKeys: 3, leases: DEFAULT_LEASE_LIMITS };
/** The context of a command at this revision of the store, with the newest rules unless told. */
export function contextAt(revision: number, others: Partial<ApplyContext> = {}): ApplyContext {
  const { tokens, users } = NO_ACCESS_CONTROL;
  const ballot = { round: 1, leader: 1 };
  const rules = rulesAt(NEWEST_LEVEL);
  const id = '0'.repeat(32);
  return { rules, id, revision, timeMs: 0, ballot, deferredAnswers: 0, tokens, users, ...others };
}

/** The rules under which each key of a range delete counts as a change. */
export const WITHOUT_BULK_DELETES = rulesAt(4);

export class Store implements View {
  readonly items = new Map<string, Item>();
  revision = 0;
  readonly #rules: ApplyRules;
  readonly #limits: typeof limits;

  constructor(changedKeys = limits.changedKeys, rules: ApplyRules = rulesAt(NEWEST_LEVEL)) {
    this.#rules = rules;
    this.#limits = { ...limits, changedKeys };
  }

  item(key: string): Item | undefined {
    return this.items.get(key);
  }

  scan(range: KeyRange, limit: number): readonly string[] {
    const keys = [...this.items.keys()].filter((key) => isInRange(key, range));
    return keys.toSorted((a, b) => (a < b ? -1 : 1)).slice(0, limit);
  }

  do(operation: Operation): CommandAnswer {
    const { writes, answer } = runAnnouncing(this, (view) =>
      applySteps(view, operation, contextAt(this.revision, { rules: this.#rules }), this.#limits),
    );
    for (const { key, item } of expanded(writes)) {
      if (item === undefined) this.items.delete(key);
      else this.items.set(key, item);
    }
    assert.equal(answer.revision, this.revision + (writes.length > 0 ? 1 : 0));
    assert.equal(new Set(writes.map((write) => write.key)).size, writes.length);
    this.revision = answer.revision;
    return answer;
  }

  put(key: string, text: string, condition?: Condition, prev = false): CommandAnswer {
    const value = new TextEncoder().encode(text);
    const guard = condition === undefined ? {} : { condition };
    return this.do({ type: 'put', key, value, contentType: 'text/plain', prev, ...guard });
  }

  delete(key: string, condition?: Condition, prev = false): CommandAnswer {
    const guard = condition === undefined ? {} : { condition };
    return this.do({ type: 'delete', key, prev, ...guard });
  }
}
