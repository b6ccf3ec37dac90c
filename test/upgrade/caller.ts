/** Sends requests to one replica, and expects exactly one status for each. */
import { randomUUID } from 'node:crypto';
import { expect } from 'vitest';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { poll } from '../../src/dev/processes/wait.ts';
import { bearer } from '../released/contents.ts';
import { LIMIT_MS, type Site } from './site.ts';

const TAKES_IDEMPOTENCY_KEY = /^(PUT|POST|DELETE) (kv|txn|leases|locks)/;
/** Why the level is not raised if a busy member responds late to the leader's probe. */
const LATE_PROBE = 'does not answer, so its version is not known';

export type Call = ReturnType<typeof callerOf>;

/**
 * A request reads like `PUT kv/a`, and what it expects like `201` or `409 lock_held`. The call
 * returns the body. It is repeated only after a 503, a 504 if it has an `Idempotency-Key`, or a late
 * probe.
 */
export function callerOf(site: Site, { clientUrl, id }: ReplicaProcess) {
  return async (
    request: string,
    expected: number | string,
    body?: string | object,
    more: Record<string, string> = {},
  ) => {
    const [method = '', path] = request.split(' ');
    const hasKey = TAKES_IDEMPOTENCY_KEY.test(request);
    const isJson = typeof body === 'object';
    const headers = {
      ...(site.access && bearer(site.access.token)),
      ...(hasKey && { 'Idempotency-Key': randomUUID() }),
      ...(body !== undefined && { 'Content-Type': isJson ? 'application/json' : 'text/plain' }),
      ...more,
    };
    const init = { method, headers, body: isJson ? JSON.stringify(body) : (body ?? null) };
    let [status, text, type] = [0, '', ''];
    await poll(LIMIT_MS, async () => {
      const response = await site.fetch(`${clientUrl}/v1/${path}`, init);
      [status, text] = [response.status, await response.text()];
      type = response.headers.get('content-type') ?? '';
      return status !== 503 && !(status === 504 && hasKey) && !text.includes(LATE_PROBE);
    });
    const result = /[/+]json/.test(type) ? JSON.parse(text) : text;
    const seen = status < 400 ? `${status}` : `${status} ${result.code}`;
    expect(seen, `${request} at replica ${id}: ${text.slice(0, 500)}`).toBe(`${expected}`);
    return result;
  };
}
