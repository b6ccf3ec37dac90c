/** The checks of `synod register`: by HTTP, by TCP, or with a command. */
import { once } from 'node:events';
import { get as getHttp } from 'node:http';
import { get as getHttps } from 'node:https';
import { connect } from 'node:net';
import { Cutoff } from '../../client/cutoff.ts';
import { UsageError } from '../../process/exit-status.ts';
import { messageOf } from '../../runtime/errors.ts';
import { roundedDuration } from '../durations.ts';
import { refuseBeside } from '../option-pairs.ts';
import { runCommand } from './shell-command.ts';

export interface CheckOptions {
  readonly checkHttp?: string;
  readonly checkTcp?: string;
  readonly check?: string;
}

/** Rejects with the reason if the check fails. */
export type Check = (signal: AbortSignal) => Promise<unknown>;

const HOST_AND_PORT = /^(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d+)$/i;
const LAST_PORT = 65_535;
const FIRST_ERROR_STATUS = 400;

export function checkOf(
  options: CheckOptions,
  timeoutMs: number,
  environment: NodeJS.ProcessEnv,
): Check | undefined {
  const { check: command, checkHttp, checkTcp } = options;
  refuseBeside(options, 'checkHttp', ['checkTcp', 'check']);
  refuseBeside(options, 'checkTcp', ['check']);
  if (checkHttp !== undefined) return limited(httpCheck(checkHttp), timeoutMs);
  if (checkTcp !== undefined) return limited(tcpCheck(checkTcp), timeoutMs);
  if (command === undefined) return undefined;
  return (signal) => runCommand({ what: 'check', command, environment, timeoutMs, signal });
}

/** Also closes the check's connection when it is over. */
function limited(check: Check, timeoutMs: number): Check {
  return async (signal) => {
    const cutoff = new Cutoff(signal);
    cutoff.limit(timeoutMs);
    try {
      await check(cutoff.signal);
    } catch (error) {
      const why = cutoff.signal.aborted
        ? `no response within ${roundedDuration(`${timeoutMs}ms`)}`
        : reasonOf(error);
      throw new Error(`the check failed: ${why}`, { cause: error });
    } finally {
      cutoff.end();
    }
  };
}

/** A host with several addresses fails with an `AggregateError`, which has no message. */
function reasonOf(error: unknown): string {
  return error instanceof AggregateError ? reasonOf(error.errors[0]) : messageOf(error);
}

function httpCheck(text: string): Check {
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol)) {
    throw new UsageError(
      `--check-http: "${text}" is not a URL; write it like http://127.0.0.1:8080/health`,
    );
  }
  const get = url.protocol === 'https:' ? getHttps : getHttp;
  // A connection of its own for each check shows that the service still accepts them.
  return (signal) =>
    new Promise((resolve, reject) => {
      get(url, { agent: false, signal }, (response) => {
        const { statusCode = 0 } = response;
        if (statusCode >= FIRST_ERROR_STATUS) reject(new Error(`status ${statusCode}`));
        response.on('end', resolve).on('error', reject).resume();
      }).on('error', reject);
    });
}

function tcpCheck(text: string): Check {
  const [, address, name, digits] = HOST_AND_PORT.exec(text) ?? [];
  const [host, port] = [address ?? name, Number(digits)];
  if (host === undefined || port < 1 || port > LAST_PORT) {
    throw new UsageError(
      `--check-tcp: "${text}" is not a host and a port; write it like 127.0.0.1:5432`,
    );
  }
  return async (signal) => {
    const socket = connect({ host, port });
    await once(socket, 'connect', { signal }).finally(() => socket.destroy());
  };
}
