/** Daily work as people deploy it: with TLS and access control, and replicas in three zones. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeCertificates } from '../../../src/certificates/certificate-issuing.ts';
import { waitFor } from '../../../src/dev/processes/wait.ts';
import { DelayedLinks, type LinkCost } from '../delayed-links.ts';
import type { System, SystemReplica, TlsFiles } from '../system.ts';
import { textAt } from '../turns/turn-clients.ts';
import { type Access, Client } from './client.ts';
import type { CostPlan, Costs } from './costs.ts';
import { dailyText, measureDaily } from './daily-work.ts';

export interface Zones {
  readonly costs: readonly Costs[];
  readonly link: LinkCost;
}

const ROUND_TRIP_MS = 2;
const LEADER_LIMIT_MS = 20_000;
const PASSWORD = 'benchmark';
const READ_WRITE = 2;

export async function measureZones(plan: CostPlan): Promise<Zones> {
  const folder = join(plan.directory, 'certificates');
  await makeCertificates(folder, { hosts: [] });
  const tls: TlsFiles = {
    caFile: join(folder, 'ca.crt'),
    certFile: join(folder, 'replica.crt'),
    keyFile: join(folder, 'replica.key'),
  };
  const ca = readFileSync(tls.caFile, 'utf8');
  const delays = new DelayedLinks();
  const guard = async (system: System): Promise<System> => {
    delays.roundTripMs = ROUND_TRIP_MS;
    return withAccessControl(system, ca);
  };
  const costs = await measureDaily(plan, { delays, tls, guard });
  const link = await delays.measure();
  delays.close();
  return { costs, link };
}

/** Turns access control on. The clients of the result use TLS, as a user who is not root. */
async function withAccessControl(system: System, ca: string): Promise<System> {
  const client = new Client((await system.leader()).etcdUrl);
  const tokenOf = async (name: string): Promise<string> =>
    textAt(await client.ask('Authenticate', { name, password: PASSWORD }), 'token');
  for (const name of ['root', 'app']) {
    await client.ask('RoleAdd', { name });
    await client.ask('UserAdd', { name, password: PASSWORD });
    await client.ask('UserGrantRole', { user: name, role: name });
  }
  const perm = { permType: READ_WRITE, key: Buffer.of(0), range_end: Buffer.of(0) };
  await client.ask('RoleGrantPermission', { name: 'app', perm });
  await client.ask('AuthEnable', {});
  const [root, app] = [await tokenOf('root'), await tokenOf('app')];
  client.close();
  const replicas = system
    .replicas()
    .map(({ child, clientUrl, id, tlsUrl = '' }) => ({ id, child, clientUrl, etcdUrl: tlsUrl }));
  const find = (): Promise<SystemReplica | undefined> => leaderOf(replicas, { ca, token: root });
  return {
    ...system,
    access: { ca, token: app },
    replicas: () => replicas,
    leader: () => waitFor(find, { what: 'leader', limitMs: LEADER_LIMIT_MS }),
  };
}

async function leaderOf(
  replicas: readonly SystemReplica[],
  access: Access,
): Promise<SystemReplica | undefined> {
  for (const replica of replicas) {
    const client = new Client(replica.etcdUrl, access);
    const status = await client.ask('Status', {}).finally(() => client.close());
    if (textAt(status, 'leader') === textAt(status, 'header.member_id')) return replica;
  }
  return undefined;
}

export function zonesText({ costs, link }: Zones, rival: string): string {
  const proxy = `The proxy's real round trip was ${link.roundTripMs.toFixed(1)} ms, and passing on a message took it at most ${link.cpuMs.toFixed(2)} ms of CPU time.`;
  return `${dailyText(costs, rival, 'in three zones')}\n\n${proxy}`;
}
