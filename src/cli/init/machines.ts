/** Parses the hosts passed to `synod init`, and builds each machine's configuration. */
import { isIP } from 'node:net';
import { isLoopback } from '../../config/loopback.ts';
import { MAX_MEMBERS } from '../../paxos/membership.ts';
import { UsageError } from '../../process/exit-status.ts';

export interface Machine {
  readonly id: number;
  /** A hostname or IP address, without IPv6 brackets. */
  readonly host: string;
  /** The client port. Peers use the next port, and etcd clients the one after that. */
  readonly port: number;
}

export interface Member {
  readonly id: number;
  readonly peerUrl: string;
  readonly clientUrl: string;
}

const CLIENT_PORT = 7600;
const PORTS = 3;
const MAX_PORT = 65_535;
const NAME = /^(?!\d+(?:\.|$))[a-z\d](?:[a-z\d-]*[a-z\d])?(?:\.[a-z\d](?:[a-z\d-]*[a-z\d])?)*$/;

/** Parses a machine given as `HOST` or `HOST:PORT`. */
export function parseMachine(text: string, id: number): Machine {
  const [, host = '', port = `${CLIENT_PORT}`] =
    isIP(text) === 6 ? ['', text] : (/^\[?(.*?)\]?(?::(\d+))?$/s.exec(text.toLowerCase()) ?? []);
  const isHost = isIP(host) === 0 ? NAME.test(host) : !/^(?:0\.0\.0\.0|::)$|%/.test(host);
  if (!isHost || Number(port) < 1 || Number(port) + PORTS - 1 > MAX_PORT) {
    throw new UsageError(
      `"${text}" is not a host`,
      'give the name or address at which the others reach the machine, such as 10.0.0.1 or db1:7600',
    );
  }
  return { id, host: host.toLowerCase(), port: Number(port) };
}

/** Parses and checks all machines of a cluster. An argument may list several, with commas. */
export function parseMachines(hosts: readonly string[]): readonly Machine[] {
  const texts = hosts.flatMap((list) => list.split(','));
  const machines = texts.map((text, at) => parseMachine(text, at + 1));
  if (machines.length > MAX_MEMBERS) {
    throw new UsageError(`a cluster has at most ${MAX_MEMBERS} replicas: use three or five`);
  }
  checkMachines(machines);
  return machines;
}

/** Throws if the machines have overlapping ports, or mix loopback and remote addresses. */
export function checkMachines(machines: readonly Machine[]): void {
  for (const [at, { host, port }] of machines.entries()) {
    const isTaken = (other: Machine) => other.host === host && Math.abs(other.port - port) < PORTS;
    if (machines.slice(0, at).some(isTaken)) {
      throw new UsageError(
        `two replicas would use the same ports on ${host}`,
        `a replica takes ${PORTS} ports in a row, so write them like ${host}:7600 ${host}:7610`,
      );
    }
  }
  const local = machines.find(({ host }) => isLoopback(host));
  if (local !== undefined && !machines.every(({ host }) => isLoopback(host))) {
    throw new UsageError(`other machines cannot reach ${local.host}: give its real address`);
  }
}

export function machineOf({ clientUrl, id }: Member): Machine {
  const { host, port } = new URL(clientUrl);
  return parseMachine(port === '' ? `${host}:443` : host, id);
}

export function memberOf({ host, id, port }: Machine): Member {
  const origin = `https://${isIP(host) === 6 ? `[${host}]` : host}`;
  return { id, peerUrl: `${origin}:${port + 1}`, clientUrl: `${origin}:${port}` };
}

export function folderOf({ host, port }: Machine): string {
  // A host named `operator` gets a port suffix, to avoid the operator's own folder.
  const isEnough = port === CLIENT_PORT && host !== 'operator';
  return `${host.replaceAll(':', '_')}${isEnough ? '' : `-${port}`}`;
}

/** Builds a machine's configuration. Paths are relative, so the folder can be moved. */
export function configOf(machine: Machine, members: readonly Member[], hasEtcd: boolean) {
  const { host: name, id, port } = machine;
  const host = isLoopback(name) ? name : '::';
  const own = { certFile: 'replica.crt', keyFile: 'replica.key', caFile: 'ca.crt' };
  return {
    replicaId: id,
    relativePaths: 'file',
    dataDir: 'data/replica',
    listen: {
      client: { host, port },
      peer: { host, port: port + 1 },
      ...(hasEtcd && { etcd: { port: port + 2 } }),
    },
    secretFile: 'secret',
    adminTokenFile: 'admin-token',
    tls: { client: own, peer: { ...own, requireCertificate: true } },
    members,
    log: { level: 'info' },
  };
}
