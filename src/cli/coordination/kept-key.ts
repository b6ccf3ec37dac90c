/** Keeps the key of `synod register` through any failure, and says what is wrong, once for each cause. */
import { NotAllowed, SynodError } from '../../client/client.ts';
import { pause } from '../../client/cutoff.ts';
import type { Registration } from '../../client/registration.ts';
import type { OwnRule } from '../../client/routes/auth.ts';
import { shellCommand } from '../../client/shell-words.ts';
import { mayUseLeases, mayWriteKey } from '../../kv/access/rules.ts';
import { keyFromText } from '../../kv/key.ts';
import type { CommandError } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import { missing } from '../../runtime/assert.ts';
import { messageOf } from '../../runtime/errors.ts';
import { keyAndLeaseRules } from '../keys/undo/prefix-rights.ts';
import { failureOf, type Session } from '../session.ts';

interface Entry {
  readonly key: string;
  readonly value: string;
  readonly ttlMs: number;
}

const AGAIN_MS = 250;
/** A refused attempt may have cost a lease, which is two writes. */
const REFUSED_MS = 3_000;

export class KeptKey {
  readonly key: string;
  readonly #session: Session;
  readonly #entry: Entry;

  constructor(session: Session, entry: Entry) {
    this.key = entry.key;
    this.#session = session;
    this.#entry = entry;
  }

  /** Keeps the key until `signal` aborts. Resolves to whether it was there then, and is removed. */
  async keep(signal: AbortSignal): Promise<boolean> {
    const [session, { key, ttlMs, value }] = [this.#session, this.#entry];
    const name = `"${printable(key)}"`;
    let registration: Registration | undefined;
    let said: string | undefined;
    const say = (cause: string, text: string): void => {
      if (cause !== said && !signal.aborted) session.out.note(text);
      said = cause;
    };
    while (!signal.aborted) {
      let error: unknown;
      try {
        // Wait for another owner only once the user has been told of it.
        const waitMs = said === 'key_taken' ? Infinity : 0;
        const options = { ttlMs, waitMs, takeOver: true, note: session.options.note, signal };
        registration ??= await session.client.register(key, value, options);
        error = registration.error;
      } catch (thrown) {
        error = thrown;
      }
      if (error === undefined) say('', `registered ${name}`);
      else if (causeOf(error) !== said) {
        const { hints, message } = await explained(session, key, error, signal);
        const first = `synod: cannot keep ${name} registered: ${printable(message)}; trying again`;
        say(causeOf(error), [first, ...hints].join('\n  '));
      }
      const isRefused = registration === undefined && said !== 'outage' && said !== 'key_taken';
      await pause(isRefused ? REFUSED_MS : AGAIN_MS, signal);
    }
    const wasThere = registration?.isRegistered === true;
    const isRemoved = await registration?.release().then(
      () => true,
      () => false,
    );
    return wasThere && isRemoved === true;
  }
}

export function causeOf(error: unknown): string {
  if (!(error instanceof SynodError)) return messageOf(error);
  // The words for an outage differ from try to try.
  const isOutage = error.retryable || error.outcome === 'unknown';
  if (error.name === 'LeaseLost' || isOutage) return 'outage';
  return error instanceof NotAllowed ? error.detail : error.code;
}

async function explained(
  session: Session,
  key: string,
  error: unknown,
  signal: AbortSignal,
): Promise<Pick<CommandError, 'hints' | 'message'>> {
  if (!(error instanceof SynodError)) return { message: messageOf(error), hints: [] };
  if (causeOf(error) === 'outage') return { message: error.detail, hints: [] };
  if (error.code === 'key_taken') {
    const hint = 'a key that a crashed run has left moves to this one within its TTL';
    return { message: error.detail, hints: [hint] };
  }
  const own =
    error.status === 403
      ? await session.client.auth.self({ signal }).catch(() => undefined)
      : undefined;
  const lacking = own === undefined ? [] : missingRights(own.rules, key);
  if (lacking.length === 0) return { message: error.detail, hints: failureOf(error, '').hints };
  return {
    message: `the token lacks ${lacking.map((right) => `"write ${right}"`).join(' and ')}`,
    hints: [`an admin can add to its rules:  ${shellCommand(['--write', ...lacking])}`],
  };
}

/** A replica names only the right that one request lacks, and a registration takes several. */
function missingRights(rules: readonly OwnRule[], key: string): readonly string[] {
  const own = rules.flatMap(keyAndLeaseRules);
  return [
    ...(mayWriteKey(own, keyFromText(key) ?? missing('a valid key')) ? [] : [`keys:${key}`]),
    ...(mayUseLeases(own) ? [] : ['leases:own']),
  ];
}
