/** Helpers for the requests of workloads, and the translation of responses into history events. */
import { unreachable } from '../../../../src/runtime/assert.ts';
import { WrongResponse, type HttpResponse, type Outcome } from '../client.ts';
import type { Ending } from '../recorder.ts';

export const JSON_BODY = { 'content-type': 'application/json' } as const;
export const TEXT_BODY = { 'content-type': 'text/plain' } as const;
/** Reads the replica's own state, however old it is. Used by a negative control. */
export const LOCAL = 'consistency=local';

/** Reads under the replica's lease, if it holds one. Linearizable in any case. */
export const BY_LEASE = 'consistency=lease';

export function kvPath(key: string, query = ''): string {
  return `/v1/kv/${encodeURIComponent(key)}${query === '' ? '' : `?${query}`}`;
}

/** The revision of the key that was read or written. */
export function revisionOf({ headers, body }: HttpResponse): number {
  const revision = /^"([0-9]+)"$/.exec(headers['etag'] ?? '')?.[1];
  if (revision === undefined)
    throw new WrongResponse(`the response has no ETag with a revision: ${body}`);
  return Number(revision);
}

/** The end of a write. A condition that did not hold is a `fail` without an error. */
export function endingOfWrite(outcome: Outcome): Ending {
  switch (outcome.type) {
    case 'ok':
      return { type: 'ok' };
    case 'refused':
      return { type: 'fail' };
    case 'fail':
      return { type: 'fail', error: outcome.why };
    case 'unknown':
      return { type: 'info', error: outcome.why };
    default:
      return unreachable(outcome);
  }
}

/** The end of a read, with the value; null if the key is absent. */
export function endingOfRead(
  outcome: Outcome,
  valueOf: (response: HttpResponse) => unknown = ({ body }) => jsonOf(body),
): Ending {
  if (outcome.type === 'ok') return { type: 'ok', value: valueOf(outcome) };
  if (outcome.type !== 'refused') return endingOfWrite(outcome);
  if (outcome.code === 'key_not_found') return { type: 'ok', value: null };
  throw new WrongResponse(`a read was refused: ${outcome.status} ${outcome.body}`);
}

export function jsonOf(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch (error) {
    throw new WrongResponse(`the response is not JSON: ${body}`, { cause: error });
  }
}
