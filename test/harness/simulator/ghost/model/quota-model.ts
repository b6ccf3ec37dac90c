/**
 * The intended behaviour of quotas. It keeps no usage: every answer comes from counting all keys
 * anew, so it cannot share a bookkeeping error with the product.
 */
import type { QuotaExceeded } from '../../../../../src/kv/answer.ts';
import type { Item } from '../../../../../src/kv/item.ts';
import type {
  QuotaLimits,
  QuotaOperation,
  Quotas,
  Usage,
} from '../../../../../src/kv/quotas/quota.ts';

type Items = ReadonlyMap<string, Item | undefined>;

export class QuotaModel {
  readonly #limits = new Map<string, QuotaLimits>();

  get isEmpty(): boolean {
    return this.#limits.size === 0;
  }

  /** Returns false if there is no such quota to delete. */
  apply(operation: QuotaOperation): boolean {
    if (operation.type === 'quotaDelete') return this.#limits.delete(operation.prefix);
    const { keeps, maxBytes, maxKeys, prefix } = operation;
    this.#limits.set(prefix, {
      ...this.#limits.get(prefix),
      ...(keeps !== 'keys' && { maxKeys }),
      ...(keeps !== 'bytes' && { maxBytes }),
    });
    return true;
  }

  over(items: Items): Quotas {
    return new Map(
      Array.from(this.#limits, ([prefix, { maxBytes, maxKeys }]) => [
        prefix,
        { prefix, maxKeys, maxBytes, ...usageOf(items, prefix) },
      ]),
    );
  }

  /** Of several exceeded quotas, the last in byte order is named. */
  refusal(before: Items, after: Items, revision: number): QuotaExceeded | undefined {
    for (const prefix of [...this.#limits.keys()].toSorted().toReversed()) {
      const { maxBytes = Infinity, maxKeys = Infinity } = this.#limits.get(prefix) ?? {};
      const [was, is] = [usageOf(before, prefix), usageOf(after, prefix)];
      const named = { type: 'quotaExceeded', revision, prefix } as const;
      if (is.keys > Math.max(maxKeys, was.keys)) {
        return { ...named, unit: 'keys', max: maxKeys, actual: is.keys };
      }
      if (is.bytes > Math.max(maxBytes, was.bytes)) {
        return { ...named, unit: 'bytes', max: maxBytes, actual: is.bytes };
      }
    }
    return undefined;
  }
}

export function areSameQuotas(actual: Quotas, expected: Quotas | undefined): boolean {
  const fields = ['maxKeys', 'maxBytes', 'keys', 'bytes'] as const;
  return (
    actual.size === expected?.size &&
    [...actual].every(([prefix, quota]) =>
      fields.every((field) => quota[field] === expected.get(prefix)?.[field]),
    )
  );
}

function usageOf(items: Items, prefix: string): Usage {
  const sizes = [...items].flatMap(([key, item]) =>
    item !== undefined && key.startsWith(prefix) ? [key.length + item.value.length] : [],
  );
  return { keys: sizes.length, bytes: sizes.reduce((sum, size) => sum + size, 0) };
}
