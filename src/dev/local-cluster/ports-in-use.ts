/** Detects ports that are already in use, before a replica or link proxy fails to bind them. */
import { isFree } from '../processes/ports.ts';
import type { ReplicaAddress } from './data-folder.ts';

export function portsInUse(addresses: readonly ReplicaAddress[]): Promise<readonly string[]> {
  return describeTaken(
    addresses.flatMap(({ id, clientPort, etcdPort, peerPort }) => [
      { port: clientPort, use: `replica ${id}, for clients` },
      { port: peerPort, use: `replica ${id}, for peers` },
      ...(etcdPort === undefined
        ? []
        : [{ port: etcdPort, use: `replica ${id}, for clients of etcd` }]),
    ]),
  );
}

export function linkPortsInUse(addresses: readonly ReplicaAddress[]): Promise<readonly string[]> {
  return describeTaken(
    addresses.map(({ id, linkPort }) => ({ port: linkPort, use: `the link to replica ${id}` })),
  );
}

interface WantedPort {
  readonly port: number;
  readonly use: string;
}

async function describeTaken(wanted: readonly WantedPort[]): Promise<readonly string[]> {
  const free = await Promise.all(wanted.map(({ port }) => isFree(port)));
  return wanted
    .filter((_, index) => free[index] === false)
    .map(({ port, use }) => `${port} (${use})`);
}
