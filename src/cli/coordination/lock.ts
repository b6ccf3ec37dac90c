/** `synod lock` and `synod locks`. */
import { hostname } from 'node:os';
import type { Lock } from '../../client/client.ts';
import { defaultGraceMs } from '../../client/lease.ts';
import { missing } from '../../runtime/assert.ts';
import { messageOf } from '../../runtime/errors.ts';
import type { Call } from '../command-tree.ts';
import { parseWait, parseDuration } from '../durations.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { endBy } from '../../process/first-process.ts';
import { claimText } from '../keys/authorship-text.ts';
import type { Session } from '../session.ts';
import { withPrograms } from './run-program.ts';

export interface LockOptions {
  readonly ttl: string;
  readonly grace?: string;
  readonly wait?: string;
}

/** How a lock names this process as its holder. */
export const PROCESS = `${hostname()} pid ${process.pid}`;

const SHORTEST_TTL_MS = 1_000;
const SHORTEST_GRACE_MS = 100;
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

export async function lock({
  args,
  options,
  program,
  session,
}: Call<LockOptions>): Promise<number> {
  const [name = ''] = args;
  const { out } = session;
  const terms = termsOf(options);
  const waitMs = options.wait === undefined ? undefined : parseWait('--wait', options.wait);
  const wait = session.reach(() =>
    session.client.lock(name, { ...terms, waitMs, process: PROCESS, note: session.options.note }),
  );
  const held = await unlessInterrupted(session, wait);
  const environment = { ...session.environment, SYNOD_FENCE: fenceOf(held) };
  let status: number = EXIT.done;
  if (program.length === 0) {
    // Install signal handlers before printing the fencing token: a script may signal right away.
    const ended = untilSignal(held.signal);
    out.line(session.isJson ? JSON.stringify(heldJson(held)) : fenceOf(held));
    out.note('Locked until you press Ctrl-C. Writes can be tied to it with --fence.');
    if (/^(list|ls)$/.test(name))
      out.note(`This is the lock "${name}". To list locks:  ${out.command('locks')}`);
    await ended;
  } else {
    const toRun = { words: program, environment, lock: held, graceMs: terms.graceMs };
    ({ status } = await withPrograms(out, (run) => run(toRun)).catch(async (error: unknown) => {
      await held[Symbol.asyncDispose]();
      throw error;
    }));
  }
  if (isLost(held)) throw lostBy(held);
  await held[Symbol.asyncDispose]();
  return status;
}

export function ttlOf(text: string): number {
  const ttlMs = parseDuration('--ttl', text);
  if (ttlMs >= SHORTEST_TTL_MS) return ttlMs;
  throw new UsageError(`--ttl: "${text}" is too short to be renewed; give at least 1s`);
}

export function termsOf({ grace, ttl }: LockOptions): { ttlMs: number; graceMs: number } {
  const ttlMs = ttlOf(ttl);
  if (grace === undefined) return { ttlMs, graceMs: defaultGraceMs(ttlMs) };
  const graceMs = parseWait('--grace', grace);
  if (graceMs >= SHORTEST_GRACE_MS) return { ttlMs, graceMs };
  throw new UsageError(`--grace: a program needs at least ${SHORTEST_GRACE_MS}ms to be stopped`);
}

/** After a pause of `synod`, the watchdog may have killed the program before the signal aborts. */
export function isLost({ expiresInMs, signal }: Lock): boolean {
  return signal.aborted || expiresInMs === 0;
}

export function fenceOf({ fence }: Lock): string {
  return `${fence.name}=${fence.number}`;
}

export function heldJson({ fence, lease }: Lock): object {
  return { ...fence, lease };
}

export function lostBy({ fence, signal }: Lock): CommandError {
  const why = signal.aborted ? messageOf(signal.reason) : 'it was not renewed in time';
  return new CommandError(EXIT.failed, `the lock "${fence.name}" was lost: ${why}`, [
    'what it protects may belong to another holder now',
  ]);
}

/** Waits for a lock. A signal ends the process, but only after a lock just granted is given back. */
export async function unlessInterrupted(session: Session, wait: Promise<Lock>): Promise<Lock> {
  const over = new AbortController();
  // The listeners stay until the holder has its own: without any, Node drops a pending signal.
  const first = await Promise.race([wait, untilSignal(over.signal)]).finally(() =>
    setImmediate(() => over.abort()),
  );
  if (typeof first === 'object') return first;
  await session.close();
  return endBy(first ?? missing('the name of the signal'));
}

/** Resolves when this process receives a termination signal, or the lock is lost. */
export function untilSignal(lost: AbortSignal): Promise<NodeJS.Signals | undefined> {
  return new Promise((resolve) => {
    const end = (cause?: NodeJS.Signals | Event): void => {
      // Remove the listeners, so that a second signal terminates the process.
      for (const name of SIGNALS) process.off(name, end);
      lost.removeEventListener('abort', end);
      resolve(typeof cause === 'string' ? cause : undefined);
    };
    for (const name of SIGNALS) process.on(name, end);
    lost.addEventListener('abort', end);
    if (lost.aborted) end();
  });
}

export async function locks({ args: [prefix], session }: Call<object>): Promise<void> {
  const { isJson, out } = session;
  // Scripts that read the four fields of a line get the others from `--json`.
  const head = [
    'LOCK',
    'FENCE',
    'LEASE',
    'ENDS IN',
    ...(out.isTerminal ? ['WAITERS', 'HOLDER', 'VALUE'] : []),
  ];
  let hasHead = true;
  for await (const { items } of session.pages((client, call) =>
    client.locks.list({ prefix, ...call }),
  )) {
    const rows = items.map(
      ({ fence, holder = '', lease, name, remaining, waiters = '?', ...claim }) => [
        name,
        `${fence}`,
        lease,
        out.duration(remaining),
        ...(out.isTerminal ? [`${waiters}`, claimText(claim), holder] : []),
      ],
    );
    if (isJson) for (const item of items) out.json(item);
    else out.table(head, rows, { hasHead });
    hasHead = false;
  }
}
