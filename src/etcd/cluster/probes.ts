/**
 * `/health`, `/livez` and `/readyz`, as in etcd 3.5. They need no token, so their errors omit
 * details.
 */
import { hasCode } from '../../notices/notice.ts';
import type { ReadOptions } from '../../replica/outcomes.ts';
import { notDone } from '../failures.ts';
import type { PortContext } from '../port-context.ts';
import { isLearner } from './cluster-service.ts';
import { illnessOf } from './health-service.ts';

export interface ProbeResponse {
  readonly status: number;
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** A health check. Resolves to a description of the problem, or an empty string if healthy. */
type Check = (port: PortContext) => Promise<string> | string;

const TEXT = { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' };

const CHECKS: Readonly<Record<string, Readonly<Record<string, Check>>>> = {
  // Stay live while the state is being opened or fetched, since a restart would not help.
  livez: { serializable_read: (port) => (port.replica.isRemoved() ? notDone('removed').text : '') },
  readyz: {
    data_corruption: ({ replica }) =>
      hasCode(replica.status().reasonCodes, 'suspect') ? 'this member may have lost data' : '',
    serializable_read: (port) => read(port, 'local'),
    linearizable_read: (port) => illnessOf(port) || read(port, 'linearizable'),
    non_learner: (port) =>
      isLearner(port, { id: port.replica.replicaId }) ? 'not supported for learner' : '',
  },
};

export const PROBE_PATHS: ReadonlySet<string> = new Set([
  '/health',
  ...Object.entries(CHECKS).flatMap(([kind, checks]) => [
    `/${kind}`,
    ...Object.keys(checks).map((name) => `/${kind}/${name}`),
  ]),
]);

/** Runs the health probe for `path`, which must be one of `PROBE_PATHS`. */
export async function probe(
  port: PortContext,
  path: string,
  query: URLSearchParams,
): Promise<ProbeResponse> {
  if (path === '/health') {
    const reason =
      query.get('serializable') === 'true' ? await read(port, 'local') : illnessOf(port);
    return {
      status: reason === '' ? 200 : 503,
      body: JSON.stringify({ health: `${reason === ''}`, reason }),
    };
  }
  const [, kind = '', only] = path.split('/');
  const checks = Object.entries(CHECKS[kind] ?? {}).filter(
    ([name]) => name === (only ?? name) && !query.getAll('exclude').includes(name),
  );
  const results = await Promise.all(
    checks.map(async ([name, check]) => [name, await check(port)] as const),
  );
  const lines = results
    .map(([name, wrong]) => (wrong === '' ? `[+]${name} ok\n` : `[-]${name} failed: ${wrong}\n`))
    .join('');
  if (results.some(([, wrong]) => wrong !== ''))
    return { status: 503, body: `${lines}\n`, headers: TEXT };
  return { status: 200, body: `${query.has('verbose') ? lines : ''}ok\n`, headers: TEXT };
}

function read(
  { limits, replica }: PortContext,
  consistency: ReadOptions['consistency'],
): Promise<string> {
  return new Promise((resolve) => {
    replica.read({ consistency, deadlineMs: limits.requestMs, requiresLeader: true }, (grant) =>
      resolve(grant.type === 'refused' ? notDone(grant.reason).text : ''),
    );
  });
}
