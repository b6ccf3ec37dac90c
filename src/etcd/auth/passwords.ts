/**
 * Derives a user's token from the password with scrypt. The cluster stores only the token's
 * SHA-256, as for any token. So the token works on every replica, expires when the password
 * changes, and cannot be recovered from a backup without guessing the password.
 *
 * scrypt shares a small thread pool with the log, so only one derivation runs at a time. Anyone can
 * trigger one, so client addresses are served round-robin.
 */
import { createHmac, randomBytes, scrypt } from 'node:crypto';
import { hashOfToken } from '../../api/access/access-control.ts';
import type { Password } from '../../kv/access/users.ts';
import type { Call } from '../call.ts';
import { FAILURES } from '../failures.ts';

type Asking = Pick<Call, 'caller' | 'fail' | 'isOver' | 'port'>;

/** scrypt parameters: one derivation takes 32 MiB and about 0.1 s. */
const COST = { N: 32_768, r: 8, p: 1, maxmem: 64 * 1024 * 1024 };
/** Prefix that identifies the scrypt parameters in `COST`. The salt follows it. */
const RECIPE = 'scrypt1:';
const SALT_BYTES = 16;
const TEXT_BYTES = 32;
const WAITING_PER_ADDRESS = 1024;

/** Marks a user added with `--no-password`, as opposed to one whose password is not set yet. */
export const LOCKED_RECIPE = 'locked';

/** Returns a random hash that no password matches, so that sign-in fails on any Synod version. */
export function lockedPassword(): Password {
  return { recipe: LOCKED_RECIPE, hash: randomBytes(TEXT_BYTES).toString('hex') };
}

export class Passwords {
  readonly #key = randomBytes(TEXT_BYTES);
  /** Cache of verified passwords, because etcd clients authenticate again for each stream. */
  readonly #proven = new WeakMap<Password, { readonly mark: string; readonly text: string }>();
  /** Queued scrypt jobs by client address, in round-robin order. */
  readonly #waiting = new Map<string, (() => boolean)[]>();
  #isBusy = false;

  /** Hashes a new password with a fresh salt. Skips `done` if the call has ended by then. */
  make(call: Asking, secret: string, done: (password: Password) => void): void {
    const recipe = RECIPE + randomBytes(SALT_BYTES).toString('base64url');
    this.#inTurn(call, () =>
      this.#derive(call, secret, recipe, (text) => {
        if (!call.isOver) done({ recipe, hash: hashOfToken(text) });
      }),
    );
  }

  /** Calls `done` with the user's token, or with `undefined` if the password is wrong. */
  check(
    call: Asking,
    secret: string,
    password: Password,
    done: (text: string | undefined) => void,
  ): void {
    const mark = createHmac('sha256', this.#key).update(secret).digest('base64');
    const isAnswered = (): boolean => {
      const proven = this.#proven.get(password);
      if (proven?.mark === mark) done(proven.text);
      return proven?.mark === mark;
    };
    if (isAnswered()) return;
    this.#inTurn(
      call,
      () =>
        !isAnswered() &&
        this.#derive(call, secret, password.recipe, (text) => {
          const isRight = hashOfToken(text) === password.hash;
          if (isRight) this.#proven.set(password, { mark, text });
          done(isRight ? text : undefined);
        }),
    );
  }

  /** Queues a job under the caller's address. `start` returns whether it started scrypt. */
  #inTurn(call: Asking, start: () => boolean): void {
    const address = call.caller.address ?? '';
    const queue = this.#waiting.get(address) ?? [];
    if (queue.length >= WAITING_PER_ADDRESS) {
      call.port.api.onLimit('passwordChecks', 'etcd');
      return call.fail(FAILURES.tooManyRequests);
    }
    queue.push(() => !call.isOver && start());
    this.#waiting.set(address, queue);
    this.#next();
  }

  #next(): void {
    for (const [address, queue] of this.#waiting) {
      if (this.#isBusy) return;
      const start = queue.shift();
      this.#waiting.delete(address);
      if (queue.length > 0) this.#waiting.set(address, queue);
      this.#isBusy = start?.() === true;
    }
  }

  #derive(call: Asking, secret: string, recipe: string, done: (text: string) => void): true {
    scrypt(secret, recipe, TEXT_BYTES, COST, (error, bytes) => {
      this.#isBusy = false;
      if (error !== null) call.fail(FAILURES.tooManyRequests);
      else done(`synod_${bytes.toString('base64url')}`);
      this.#next();
    });
    return true;
  }
}
