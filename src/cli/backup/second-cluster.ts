/**
 * A restore or a recovery makes a cluster of one replica, which serves by itself. So only one member
 * of a configuration may make it, and machines cannot ask each other while their replicas are
 * stopped. It is the member with the lowest id, which also founds a cluster (host/bootstrap.ts).
 */
import http from 'node:http';
import https from 'node:https';
import type { Config } from '../../config/config.ts';
import type { OwnMember } from '../../config/sole-member.ts';
import { readFileText } from '../../config/text-encoding.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';

const ASK_MS = 2_000;

/** Throws if another member may make a cluster too, or is seen to serve one. */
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
  const answers = await Promise.all(
    others.map(({ clientUrl }) => isReady(clientUrl, config).catch(() => false)),
  );
  const serving = others.filter((_, at) => answers[at]);
  if (serving.length === 0) return;
  const places = serving.map(({ clientUrl, id }) => `replica ${id} at ${clientUrl}`);
  throw new CommandError(
    EXIT.failed,
    `nothing was changed: a cluster still serves (${places.join(', ')}), and this command would make a second one`,
    [
      'to replace that cluster, stop all its replicas, and move their data directories aside',
      'if only this replica has lost its data, start it empty, and use "synod members replace"',
      'for a separate copy, write a configuration that has other addresses and no other members',
    ],
  );
}

/** One request, without a token: the client would retry a stopped replica until its timeout. */
function isReady(clientUrl: string, { tls }: Config): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const url = new URL('/readyz', clientUrl);
    const options = { agent: false, signal: AbortSignal.timeout(ASK_MS) };
    const request =
      url.protocol === 'https:'
        ? https.get(url, { ...options, ...credentialsOf(tls) })
        : http.get(url, options);
    request.on('error', reject).on('response', (response) => {
      resolve(response.statusCode === 200);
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
