/** The conditions of an admin who looks at a token, user or quota, and then changes it. */
import type { AdminOperation } from '../../../../src/kv/operation.ts';
import type { StoreModel } from '../ghost/model/store-model.ts';
import type { Random } from '../random.ts';

export class AdminConditions {
  readonly #random: Random;
  /** The tags that the admin saw at the last look, which may be long ago. */
  readonly #seen = new Map<string, number | undefined>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** Sometimes adds the condition that the thing is as the admin saw it, now or earlier. */
  add(operation: AdminOperation, model: StoreModel): AdminOperation {
    const name = nameIn(operation);
    if (name === undefined || this.#random.chance(0.6)) return operation;
    if (!this.#seen.has(name) || this.#random.chance(0.6))
      this.#seen.set(name, model.tagOf(operation));
    const tag = this.#seen.get(name);
    return {
      ...operation,
      condition: tag === undefined ? { ifNoneMatch: '*' } : { ifMatch: [tag] },
    };
  }
}

function nameIn(operation: AdminOperation): string | undefined {
  if ('prefix' in operation) return operation.prefix;
  if (operation.type === 'usersChange')
    return operation.change.type === 'userRates' ? operation.change.user : undefined;
  return 'name' in operation && operation.type !== 'tokenCreate' ? operation.name : undefined;
}
