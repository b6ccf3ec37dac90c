/**
 * A restore or a recovery makes a cluster of one replica, which serves by itself. So only one member
 * of a configuration may make it, and machines cannot ask each other while their replicas are
 * stopped. It is the member with the lowest id, which also founds a cluster (host/bootstrap.ts).
 */
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import type { Config } from '../../config/config.ts';
import type { OwnMember } from '../../config/sole-member.ts';
import { readFileText } from '../../config/text-encoding.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { messageOf } from '../../runtime/errors.ts';

const ASK_MS = 2_000;

type Seen =
  | { readonly type: 'down' | 'waits' | 'serves' }
  | { readonly type: 'unchecked'; readonly why: string };

/** Throws if another member may make a cluster too, or may be serving one. */
export async function refuseSecondCluster({ config, replicaId }: OwnMember): Promise<void> {
  const others = config.members.filter(({ id }) => id !== replicaId);
  const lower = others.map(({ id }) => id).filter((id) => id < replicaId);
  if (lower.length > 0) {
    const founder = Math.min(...lower);
    throw new UsageError(
      `nothing was changed: only replica ${founder}, the member with the lowest id, can begin the new cluster. On several members, this command would make several clusters`,
      `run it once, for replica ${founder}. Then start replica ${replicaId} with an empty data directory, and add it with "synod members add"`,
      'if the members with lower ids are gone for good, remove them from "members" in every configuration',
    );
  }
  const seen = await Promise.all(
    others.map(async ({ clientUrl, id }) => ({
      place: `replica ${id} at ${clientUrl}`,
      ...(await lookAt(clientUrl, config)),
    })),
  );
  const serving = seen.filter(({ type }) => type === 'serves').map(({ place }) => place);
  const unchecked = seen.flatMap((one) =>
    one.type === 'unchecked' ? `${one.place}: ${one.why}` : [],
  );
  if (serving.length === 0 && unchecked.length === 0) return;
  const reason =
    serving.length > 0
      ? `a cluster still serves (${serving.join(', ')}), and this command would make a second one`
      : `a member accepts connections but cannot be checked (${unchecked.join('; ')}). It may be paused or have another CA, and still belong to a cluster`;
  throw new CommandError(EXIT.failed, `nothing was changed: ${reason}`, [
    'to replace that cluster, stop all its replicas, and move their data directories aside',
    'if only this replica has lost its data, start it empty, and use "synod members replace"',
    'for a separate copy, write a configuration that has other addresses and no other members',
  ]);
}

async function lookAt(clientUrl: string, config: Config): Promise<Seen> {
  if (!(await acceptsConnections(clientUrl))) return { type: 'down' };
  try {
    const status = await readiness(clientUrl, config);
    if (status === 200) return { type: 'serves' };
    return status === 503 ? { type: 'waits' } : { type: 'unchecked', why: `status ${status}` };
  } catch (error) {
    const isLate = error instanceof Error && error.name === 'AbortError';
    const why = isLate ? `no response within ${ASK_MS} ms` : messageOf(error).trim();
    return { type: 'unchecked', why };
  }
}

/** The kernel accepts for a paused process too, and before any certificate is checked. */
export async function acceptsConnections(clientUrl: string): Promise<boolean> {
  const { hostname, port, protocol } = new URL(clientUrl);
  const usualPort = protocol === 'https:' ? 443 : 80;
  const socket = net.connect(Number(port || usualPort), hostname.replaceAll(/^\[|\]$/g, ''));
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(ASK_MS) });
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

/** One request, without a token: the client would retry a stopped replica until its timeout. */
function readiness(clientUrl: string, { tls }: Config): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const url = new URL('/readyz', clientUrl);
    const options = { agent: false, signal: AbortSignal.timeout(ASK_MS) };
    const request =
      url.protocol === 'https:'
        ? https.get(url, { ...options, ...credentialsOf(tls) })
        : http.get(url, options);
    request.on('error', reject).on('response', (response) => {
      resolve(response.statusCode);
      response.destroy();
    });
  });
}

function credentialsOf({ client, peer }: Config['tls']): https.RequestOptions {
  const caFile = client?.caFile ?? peer?.caFile;
  return {
    ...(caFile !== undefined && { ca: readFileText(caFile) }),
    ...(client?.requireCertificate === true && {
      cert: readFileText(client.certFile),
      key: readFileText(client.keyFile),
    }),
  };
}
