/**
 * Refuses to start a replica that other machines could use without a token. Access control is part
 * of the cluster's state, which a check cannot open while the replica runs, and which a new member
 * does not have yet. So this judges by the marks in the data directory, and by what the members say.
 *
 * A wrong guess exposes nothing: such a replica always asks for tokens (host/access.ts).
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { fetchWith, type TlsOptions } from '../client/tls.ts';
import type { Config } from '../config/config.ts';
import { exposedPortOf } from '../config/exposed-port.ts';
import { guardedMarkOf } from '../storage/directory/directory-marks.ts';
import type { TriedPorts } from './port-certificates.ts';

const ASK_MS = 2_000;

const coded = z.object({ code: z.string() });
const readinessSchema = z.object({
  code: z.string().optional(),
  reasonCode: coded.optional(),
  warningCodes: z.array(coded).default([]),
});

/** Access control is on, or an admin has turned it off. */
type Decision = 'on' | 'off';

/** Returns why the replica must not start, or `undefined`. */
export async function accessProblem(
  config: Config,
  hasAdminToken: boolean,
  ports: TriedPorts,
): Promise<string | undefined> {
  const exposed = exposedPortOf(config);
  const mark = guardedMarkOf(config.dataDir);
  if (exposed === undefined || mark === true) return undefined;
  if (hasAdminToken && !existsSync(join(config.dataDir, 'genesis.json'))) return undefined;
  const tls = clientTlsOf(ports);
  const said = await Promise.all(config.members.map(({ clientUrl }) => ask(clientUrl, tls)));
  // An admin token turns access control on, unless an admin has turned it off.
  const isOn = said.includes('on') || (hasAdminToken && mark === undefined);
  if (isOn && !(hasAdminToken && said.includes('off'))) return undefined;
  const reached = `${exposed.setting}: other machines can reach ${exposed.host}`;
  const problem =
    hasAdminToken || mark === false
      ? `${reached}, but an admin has turned access control off. Turn it on while the cluster runs`
      : `${reached}, but there is no access control. Set adminTokenFile or SYNOD_ADMIN_TOKEN`;
  return (
    `${problem}, or listen on 127.0.0.1. If everybody who reaches it may read and change all data, ` +
    'set listen.client.open to true.'
  );
}

function clientTlsOf({ client, peer }: TriedPorts): TlsOptions {
  const { cert, key } = client?.tls.certificate ?? {};
  const cas = [client, peer].flatMap((port) => port?.tls.certificate.ca ?? []);
  return { cert, key, ca: cas.length === 0 ? undefined : cas };
}

/** Asks a member without a token. Returns `undefined` if it does not answer, or knows no decision. */
async function ask(clientUrl: string, tls: TlsOptions): Promise<Decision | undefined> {
  try {
    const signal = AbortSignal.timeout(ASK_MS);
    const response = await fetchWith(tls)(`${clientUrl}/readyz?verbose`, { signal });
    const { code, reasonCode, warningCodes } = readinessSchema.parse(await response.json());
    const isOff = warningCodes.some((warning) => warning.code === 'access_off');
    if (isOff) return 'off';
    if (reasonCode?.code === 'access_required') return undefined;
    return code === 'unauthorized' || code === 'forbidden' ? 'on' : undefined;
  } catch {
    return undefined;
  }
}
