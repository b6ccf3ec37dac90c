/**
 * Compares the responses of a real cluster with `/openapi.json`. Other tests only use replicas in
 * memory.
 */
import { expect, it } from 'vitest';
import { API, faultsOf } from '../http/openapi/api-document.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { caughtUp, startCluster } from '../support/cluster.ts';
import { EVERY_COMMAND } from '../support/every-command.ts';
import { startFakeServer } from '../support/fake-server.ts';

const JSON_TYPE = { 'Content-Type': 'application/json' };

/** Begins a new epoch, where a page of the log ends. */
const STOP = [
  'PUT',
  '/v1/cluster/quorums',
  { headers: JSON_TYPE, body: '{"phase1":3,"phase2":1}' },
] as const;

const othersWith = (stranger: string): readonly (readonly [string, string, RequestInit])[] => [
  ['GET', '/v1/cluster', {}],
  ['GET', '/v1/log?from=1', {}],
  ['GET', '/v1/log/1', {}],
  ['GET', '/v1/limits', {}],
  ['GET', '/v1/traffic', {}],
  ['GET', '/v1/log-level', {}],
  ['PUT', '/v1/log-level', { headers: JSON_TYPE, body: '{"level":"info"}' }],
  ['GET', '/v1/cluster/reports', {}],
  ['GET', '/v1/cluster/load', {}],
  ['GET', '/livez?verbose', {}],
  ['GET', '/readyz?verbose', {}],
  ['GET', '/v1/kv', {}],
  ['GET', '/v1/kv/a', {}],
  ['GET', '/v1/history/a?consistency=local', {}],
  ['GET', '/v1/kv/leased', {}],
  ['GET', '/v1/leases', {}],
  ['GET', '/v1/leases/1', {}],
  ['GET', '/v1/locks/jobs', {}],
  ['DELETE', '/v1/cluster/members/3?dryRun', {}],
  ['DELETE', '/v1/cluster/members/9', {}],
  [
    'POST',
    '/v1/cluster/members?dryRun',
    { headers: JSON_TYPE, body: JSON.stringify({ id: 4, peerUrl: stranger, clientUrl: stranger }) },
  ],
  ['POST', '/v1/cluster/leader', { headers: JSON_TYPE, body: '{"to":2}' }],
];

/** The lines of `/v1/events`. */
class Reading {
  body = '';
  readonly #answer: Response;
  readonly #abort: AbortController;

  private constructor(answer: Response, abort: AbortController) {
    this.#answer = answer;
    this.#abort = abort;
  }

  static async open(url: string): Promise<Reading> {
    const abort = new AbortController();
    const headers = { Accept: 'application/x-ndjson' };
    const answer = await fetch(`${url}/v1/events`, { headers, signal: abort.signal });
    const reading = new Reading(answer, abort);
    void reading.#read();
    return reading;
  }

  async #read(): Promise<void> {
    const decoder = new TextDecoder();
    try {
      for await (const chunk of this.#answer.body ?? []) {
        this.body += decoder.decode(chunk, { stream: true });
      }
    } catch (error) {
      if (!this.#abort.signal.aborted) throw error;
    }
  }

  /** The differences between the response and its documentation. */
  end(): readonly string[] {
    this.#abort.abort();
    const { headers, status } = this.#answer;
    const { body } = this;
    const seen = { method: 'GET', target: '/v1/events', status, headers: new Map(headers), body };
    return faultsOf(seen);
  }
}

it('a real cluster answers as documented', async () => {
  const cluster = await startCluster();
  const urls = cluster.replicas.map(({ clientUrl }) => clientUrl);
  const bodies: string[] = [];
  const ask = async (url: string, method: string, target: string, init: RequestInit) => {
    const answer = await fetch(url + target, { ...init, method });
    const body = Buffer.from(await answer.arrayBuffer()).toString('latin1');
    bodies.push(body);
    return faultsOf({
      method,
      target,
      status: answer.status,
      headers: new Map(answer.headers),
      body,
    });
  };
  const [first = ''] = urls;
  const faults: string[] = [];
  for (const write of EVERY_COMMAND) faults.push(...(await ask(first, ...write)));
  const isGone = async () => (await fetch(`${first}/v1/kv/short`)).status === 404 || undefined;
  await waitFor(isGone, { what: 'end of a key', limitMs: 10_000 });
  faults.push(...(await ask(first, ...STOP)));
  await caughtUp(cluster);
  const readings = await Promise.all(urls.map((url) => Reading.open(url)));
  const others = othersWith(await startFakeServer());
  for (const url of urls) {
    for (const one of others) faults.push(...(await ask(url, ...one)));
  }
  const isTold = () =>
    readings.every(({ body }) => body.includes('"event":"message"')) || undefined;
  await waitFor(isTold, { what: 'message among the events', limitMs: 10_000 });
  for (const reading of readings) faults.push(...reading.end());
  expect(faults).toEqual([]);
  const all = bodies.join('\n');
  for (const type of ['stop', 'batch', 'noop']) expect(all).toContain(`"type":"${type}"`);
  for (const op of [
    'put',
    'delete',
    'deletePrefix',
    'incr',
    'txn',
    'leaseGrant',
    'lockAcquire',
    'expire',
  ]) {
    expect(all).toContain(`"op":"${op}"`);
  }
  const served = await fetch(`${first}/openapi.json`);
  expect(await served.json()).toMatchObject({
    paths: Object.fromEntries(Object.keys(API.paths).map((path) => [path, expect.anything()])),
  });
});
