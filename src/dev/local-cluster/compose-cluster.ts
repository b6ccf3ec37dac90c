/**
 * Injects faults into a Docker Compose cluster. Each replica is a service named `replica-N`. The
 * link proxies are the `links` service, controlled by running commands in its container.
 */
import { unreachable } from '../../runtime/assert.ts';
import {
  linksResponseSchema,
  type LinksResponse,
  type LinksRequest,
} from '../links/fault-table.ts';
import { useCredentials } from '../processes/replica-requests.ts';
import {
  compose,
  type Container,
  containerOf,
  containers,
  FULL_BELOW_BYTES,
  fullDisks,
} from './containers.ts';
import type { CalledAs } from '../called-as.ts';
import type { Harm } from './control.ts';
import type { ProcessAction, RunningCluster } from './running-cluster.ts';

const PEER_PORT = 7601;
const PORTS_APART = 10;
const ASK_LINKS = ['exec', '-T', 'links', 'node', 'dist/scripts/links.js', '--door', '/tmp', 'ask'];
const DAMAGE = ['node', 'dist/scripts/damage-data.js', '/data/replica'];

const COMMANDS: Readonly<Record<ProcessAction, string>> = {
  kill: 'kill',
  restart: 'restart',
  pause: 'pause',
  resume: 'unpause',
};
const DONE: Readonly<Record<ProcessAction, string>> = {
  kill: 'was killed (docker compose kill); it stays down',
  restart: 'was restarted (docker compose restart)',
  pause: 'was paused (docker compose pause)',
  resume: 'was resumed (docker compose unpause)',
};

export interface ComposeCluster extends RunningCluster {
  hasContainers(): Promise<boolean>;
}

export function composeCluster(calledAs: CalledAs): ComposeCluster {
  const knownDisks = new Map<string, boolean>();
  useCredentials({ token: process.env['SYNOD_ADMIN_TOKEN']?.trim() }, () =>
    console.error('the replicas need a token: set SYNOD_ADMIN_TOKEN'),
  );
  return {
    faultCommand: (action) => `${calledAs.fault} ${action} --compose`,
    async hasContainers() {
      try {
        return (await containers()).length > 0;
      } catch {
        return false;
      }
    },
    async execute(action, id) {
      checkState(action, await containerOf(id));
      await compose([COMMANDS[action], `replica-${id}`]);
      return `replica ${id} ${DONE[action]}`;
    },
    async replicas() {
      const found = await containers();
      const full = await fullDisks(found, knownDisks);
      return found.map(({ id, state, port }) => {
        const replica = { id, state, clientUrl: `http://127.0.0.1:${port}` };
        return full.has(id) ? { ...replica, harm: ['its disk counts as full'] } : replica;
      });
    },
    harm: (id, harm) => harmContainer(id, harm, calledAs),
    undoHarm: undoContainerHarm,
    async peerAddresses() {
      return (await containers()).map(({ id }) => ({
        id,
        direct: `http://replica-${id}:${PEER_PORT}`,
        link: `http://links:${PEER_PORT + PORTS_APART * (id - 1)}`,
      }));
    },
    async links() {
      try {
        return await askLinks({ do: 'show' });
      } catch {
        return undefined;
      }
    },
    async openLinks() {
      await compose(['up', '--detach', '--no-deps', '--no-recreate', '--wait', 'links']);
    },
    async changeLinks(before, links) {
      const response = await askLinks({ do: 'set', links, before });
      if (!response.ok && response.isOvertaken !== true) throw new Error(response.message);
      return response.ok;
    },
    async healLinks() {
      const response = await askLinks({ do: 'set', links: [] });
      if (!response.ok) throw new Error(response.message);
    },
    // Leave the links service running: it costs nothing while no traffic is routed through it.
    closeLinks: () => Promise.resolve(),
  };
}

/**
 * Throws if the action does not apply to the container's state. Compose would silently succeed if
 * the container is already in the target state.
 */
function checkState(action: ProcessAction, { id, state }: Container): void {
  const isDown = state === 'exited' || state === 'created' || state === 'dead';
  if (action === 'kill' && isDown) throw new Error(`replica ${id} is already down`);
  if (action === 'pause' && state !== 'running') {
    throw new Error(`replica ${id} is not running: ${state}`);
  }
  if (action === 'resume' && state !== 'paused') {
    throw new Error(`replica ${id} is not paused: ${state}`);
  }
  if (action === 'restart' && state === 'paused') {
    throw new Error(`replica ${id} is paused: resume it, or kill it first`);
  }
}

async function askLinks(request: LinksRequest): Promise<LinksResponse> {
  const output = await compose([...ASK_LINKS, JSON.stringify(request)]);
  return linksResponseSchema.parse(JSON.parse(output));
}

/**
 * Injects a disk fault into a container. Clock faults are rejected, since containers share the
 * host's clock. A full disk is simulated by raising the replica's free-space watermarks, which
 * recreates the container but keeps its data volume.
 */
async function harmContainer(id: number, harm: Harm, { dev }: CalledAs): Promise<string> {
  switch (harm.type) {
    case 'offset':
    case 'rate':
      throw new Error(
        `a container has the clock of its machine: use a cluster of "${dev}" for this fault`,
      );
    case 'fullDisk':
      await checkRunning(id);
      await compose(['up', '--detach', '--no-deps', '--no-build', `replica-${id}`], {
        [`REPLICA_${id}_DISK_SOFT_BYTES`]: FULL_BELOW_BYTES,
        [`REPLICA_${id}_DISK_HARD_BYTES`]: FULL_BELOW_BYTES,
      });
      return `replica ${id} was recreated with diskHardBytes above the size of its disk, which counts as full now`;
    case 'corrupt':
      return corrupt(id);
    default:
      return unreachable(harm);
  }
}

async function undoContainerHarm(id: number): Promise<string | undefined> {
  if (!(await fullDisks(await containers())).has(id)) return undefined;
  await compose(['up', '--detach', '--no-deps', '--no-build', `replica-${id}`]);
  return `replica ${id} was recreated with the watermarks of docker-compose.yml`;
}

/** Stops a replica, corrupts its data volume from a temporary container, and restarts it. */
async function corrupt(id: number): Promise<string> {
  await checkRunning(id);
  await compose(['stop', `replica-${id}`]);
  try {
    const what = await compose(['run', '--rm', '--no-deps', '-T', `replica-${id}`, ...DAMAGE]);
    return `replica ${id} was stopped, damaged and started: ${what.trim()}`;
  } finally {
    await compose(['start', `replica-${id}`]);
  }
}

async function checkRunning(id: number): Promise<void> {
  const { state } = await containerOf(id);
  if (state !== 'running') throw new Error(`replica ${id} is not running: ${state}`);
}
