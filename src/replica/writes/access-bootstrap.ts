/**
 * Turns on access control for the whole cluster when a replica with an admin token becomes leader.
 * Replicas without that setting then require tokens too. This happens only once, so it never
 * overrides an admin's later decision (kv/access/access-operations.ts).
 */
import type { AccessState } from '../../kv/access/access-records.ts';
import type { Operation } from '../../kv/operation.ts';
import type { Loop } from '../loop.ts';
import type { WriteOptions } from '../outcomes.ts';

export interface AccessBootstrapOptions {
  readonly hasAdminToken: boolean;
  readonly loop: Pick<Loop, 'core'>;
  readonly access: () => AccessState;
  readonly write: (operation: Operation, options: WriteOptions, done: () => void) => void;
}

/** Timeout of the command that turns access control on. The leader then retries. */
const DEADLINE_MS = 5_000;

export class AccessBootstrap {
  readonly #options: AccessBootstrapOptions;
  #isBusy = false;

  constructor(options: AccessBootstrapOptions) {
    this.#options = options;
  }

  tick(): void {
    const { access, hasAdminToken, loop, write } = this.#options;
    if (!hasAdminToken || this.#isBusy || access().isOn !== undefined) return;
    if (loop.core.role.name !== 'leader') return;
    this.#isBusy = true;
    write({ type: 'accessBegin' }, { deadlineMs: DEADLINE_MS }, () => {
      this.#isBusy = false;
    });
  }
}
