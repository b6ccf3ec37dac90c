/** `synod register`: keeps a key while a service runs and passes its check. */
import { Cutoff, pause } from '../../client/cutoff.ts';
import { isKey, keyFromText, MAX_KEY_BYTES } from '../../kv/key.ts';
import { EXIT, UsageError } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import { messageOf } from '../../runtime/errors.ts';
import type { Call } from '../command-tree.ts';
import { parseDuration, parseWait, parseWhole } from '../durations.ts';
import { flagOf } from '../option-pairs.ts';
import type { Session } from '../session.ts';
import { type Check, checkOf, type CheckOptions } from './health-check.ts';
import { afterCheck, type HealthLimits, isAlarming, pauseMs, UNCHECKED } from './health-rules.ts';
import { KeptKey } from './kept-key.ts';
import { ttlOf, untilSignal } from './lock.ts';
import { withPrograms } from './run-program.ts';

export interface RegisterOptions extends CheckOptions {
  readonly ttl: string;
  readonly checkInterval?: string;
  readonly checkTimeout?: string;
  readonly checkFailures?: string;
  readonly drain?: string;
  readonly grace: string;
}

/** Resolves after `signal` has aborted, to whether that has removed the key. */
type Keep = (signal: AbortSignal) => Promise<boolean>;

const LONGEST_MS = 86_400_000;

export async function register(call: Call<RegisterOptions>): Promise<number> {
  const { options, program, session } = call;
  const keep = keepOf(call);
  const drainMs = timeOf('--drain', options.drain ?? '2s', parseWait);
  const graceMs = timeOf('--grace', options.grace, parseWait);
  if (program.length === 0 && options.drain !== undefined)
    throw new UsageError('--drain has no effect without a COMMAND: leave it out');
  const [stopping, ended] = [new AbortController(), new AbortController()];
  let kept = Promise.resolve(false);
  const remove = (): Promise<boolean> => {
    stopping.abort();
    return kept;
  };
  const beside = async <T>(service: Promise<T>): Promise<T> => {
    kept = keep(stopping.signal);
    try {
      return await service;
    } finally {
      ended.abort();
      await remove();
    }
  };
  if (program.length === 0) return beside(untilSignal(ended.signal)).then(() => EXIT.done);
  const beforeStop = async (): Promise<void> => {
    if (await remove()) await pause(drainMs, ended.signal);
  };
  const { environment } = session;
  const { status } = await withPrograms(session.out, (run) =>
    beside(run({ words: program, environment, isService: true, graceMs, beforeStop })),
  );
  return status;
}

function keepOf({ args, options, session }: Call<RegisterOptions>): Keep {
  const [key = '', value = ''] = args;
  if (!isKey(keyFromText(key) ?? ''))
    throw new UsageError(`the key must have from 1 to ${MAX_KEY_BYTES} bytes`);
  if (value === '') throw new UsageError("the value is empty: give the service's address");
  const ttlMs = timeOf('--ttl', options.ttl, (_, text) => ttlOf(text));
  const entry = new KeptKey(session, { key, value, ttlMs });
  const { checkFailures = '3', checkInterval = '2s', checkTimeout = '2s' } = options;
  const check = checkOf(options, timeOf('--check-timeout', checkTimeout), session.environment);
  if (check !== undefined) {
    const limits = {
      failures: parseWhole('--check-failures', checkFailures, 1),
      intervalMs: timeOf('--check-interval', checkInterval),
    };
    return (signal) => keepWhileUp(session, entry, { check, limits }, signal);
  }
  const tuning = ['checkFailures', 'checkInterval', 'checkTimeout'] as const;
  const given = tuning.find((name) => options[name] !== undefined);
  if (given === undefined) return (signal) => entry.keep(signal);
  throw new UsageError(`${flagOf(given)} needs --check-http, --check-tcp or --check`);
}

function timeOf(option: string, text: string, parse = parseDuration): number {
  const ms = parse(option, text);
  if (ms > LONGEST_MS) throw new UsageError(`${option}: "${text}" is too long; give at most 1d`);
  return ms;
}

async function keepWhileUp(
  session: Session,
  entry: KeptKey,
  { check, limits }: { readonly check: Check; readonly limits: HealthLimits },
  signal: AbortSignal,
): Promise<boolean> {
  let health = UNCHECKED;
  let phase: Cutoff | undefined;
  let kept = Promise.resolve(false);
  while (!signal.aborted) {
    const failure = await check(signal).then(() => undefined, messageOf);
    if (signal.aborted) break;
    const [wasUp, wasAlarming] = [health.isUp, isAlarming(health, limits)];
    health = afterCheck(health, failure === undefined, limits);
    if (failure !== undefined && isAlarming(health, limits) && !wasAlarming) {
      const text = `${failure}; "${entry.key}" is not registered until it passes`;
      session.out.note(`synod: ${printable(text)}`);
    }
    if (health.isUp !== wasUp) {
      phase?.end();
      const [{ isUp }, until] = [health, (phase = new Cutoff(signal)).signal];
      kept = kept.then(() => isUp && entry.keep(until));
    }
    await pause(pauseMs(health, limits), signal);
  }
  return kept;
}
