/**
 * Turns a user's password into the text of its token, with scrypt. The cluster keeps only the SHA-256
 * of that text, as for any token. So the text works on every replica, ends when the password changes,
 * and cannot be had from a backup without guessing the password.
 *
 * scrypt runs on one of the few threads that the log needs too, so there is one at a time. Anybody can
 * ask for it, so addresses take turns.
 */
import { createHmac, randomBytes, scrypt } from 'node:crypto';
import { hashOfToken } from '../../api/access/access-control.ts';
import type { Password } from '../../kv/access/users.ts';
import type { Call } from '../call.ts';
import { FAILURES } from '../failures.ts';

type Asking = Pick<Call, 'caller' | 'fail' | 'isOver' | 'port'>;

/** 32 MiB and about 0.1 s. */
const COST = { N: 32_768, r: 8, p: 1, maxmem: 64 * 1024 * 1024 };
/** Names `COST`. The salt follows. */
const RECIPE = 'scrypt1:';
const SALT_BYTES = 16;
const TEXT_BYTES = 32;
const WAITING_PER_ADDRESS = 1024;

/** Marks a user who was added with `--no-password`. A user without any password may still get one. */
export const LOCKED_RECIPE = 'locked';

/** Nobody knows a text with its hash, so every version refuses to sign in with it. */
export function lockedPassword(): Password {
  return { recipe: LOCKED_RECIPE, hash: randomBytes(TEXT_BYTES).toString('hex') };
}

export class Passwords {
  readonly #key = randomBytes(TEXT_BYTES);
  /** etcd's clients authenticate for each stream, so a password that was right costs nothing again. */
  readonly #proven = new WeakMap<Password, { readonly mark: string; readonly text: string }>();
  /** By address, in the order of their turns. */
  readonly #waiting = new Map<string, (() => boolean)[]>();
  #isBusy = false;

  /** Calls `done` unless the call is over by then. */
  make(call: Asking, secret: string, done: (password: Password) => void): void {
    const recipe = RECIPE + randomBytes(SALT_BYTES).toString('base64url');
    this.#inTurn(call, () =>
      this.#derive(call, secret, recipe, (text) => {
        if (!call.isOver) done({ recipe, hash: hashOfToken(text) });
      }),
    );
  }

  /** Calls `done` with the text of the token, or with `undefined` if the secret is wrong. */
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

  /** `start` returns whether it has begun to derive a text. */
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
