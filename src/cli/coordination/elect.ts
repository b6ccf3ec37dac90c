/** `synod elect`: holds a lock, and campaigns again whenever it is lost. */
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Elected, SynodError } from '../../client/client.ts';
import type { Call } from '../command-tree.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import { reportElectionKey } from './election-key.ts';
import {
  fenceOf,
  heldJson,
  isLost,
  type LockOptions,
  lostBy,
  PROCESS,
  termsOf,
  unlessInterrupted,
  untilSignal,
} from './lock.ts';
import { NOT_FOUND, type Program, withPrograms } from './run-program.ts';
import type { Ran } from './supervisor.ts';

export interface ElectOptions extends LockOptions {
  /** The value of the election key while this machine is elected. */
  readonly value?: string;
}

const AGAIN_MS = 1_000;

export function elect(call: Call<ElectOptions>): Promise<number> {
  const { program, session } = call;
  if (program.length > 0) {
    return withPrograms(
      session.out,
      (run) =>
        stand(call, (toRun, held) => {
          announce(call, held);
          return run(toRun);
        }),
      () => session.close(),
    );
  }
  return stand(call, async (_, held) => {
    // Install signal handlers before announcing the win, since a script may signal right away.
    const ended = untilSignal(held.signal);
    announce(call, held);
    await ended;
    return { status: EXIT.done, endedBy: undefined };
  });
}

async function stand(
  call: Call<ElectOptions>,
  serve: (program: Program, held: Elected) => Promise<Ran>,
): Promise<number> {
  const { program, session } = call;
  const { out } = session;
  const { graceMs } = termsOf(call.options);
  const { value = hostname() } = call.options;
  for (;;) {
    const held = await unlessInterrupted(session, win(call, value));
    reportElectionKey(out, held);
    const environment = { ...session.environment, SYNOD_FENCE: fenceOf(held) };
    const { endedBy, status } = await serve(
      { words: program, environment, lock: held, graceMs, isService: true },
      held,
    );
    if (!isLost(held)) {
      // Hint for etcdctl users: `etcdctl elect` takes a value where we expect a command.
      if (status === NOT_FOUND && program.length === 1)
        out.note("  etcdctl's proposal is --value TEXT");
      await held[Symbol.asyncDispose]();
      return status;
    }
    if (endedBy !== undefined) throw lostBy(held);
    out.note(`synod: ${lostBy(held).message}; standing for election again`);
    // The lock may outlive an outage. The client then gives it back, so that nobody waits for it.
    held.release().catch(() => undefined);
  }
}

/** Campaigns until elected. Once the cluster has been reached, retries through any outage. */
async function win(
  { args, options, session }: Call<ElectOptions>,
  value: string,
): Promise<Elected> {
  const [name = ''] = args;
  const terms = termsOf(options);
  for (;;) {
    try {
      return await session.reach(() =>
        session.client.elect(name, value, {
          ...terms,
          process: PROCESS,
          note: session.options.note,
        }),
      );
    } catch (error) {
      if (session.isClosed || !session.wasReached || !isOutage(error)) throw error;
      session.out.note(`synod: ${error.message}; standing for election again`);
      await sleep(AGAIN_MS);
    }
  }
}

function isOutage(error: unknown): error is Error {
  if (error instanceof CommandError) return error.status === EXIT.notDone;
  return error instanceof SynodError && (error.retryable || (error.status ?? 0) >= 500);
}

function announce({ session }: Call<ElectOptions>, held: Elected): void {
  const { isJson, out } = session;
  if (isJson) out.json(heldJson(held));
  out.note(`elected: ${fenceOf(held)}`);
}
