/**
 * Shell jobs under `synod lock` never run at the same time, whatever happens to the cluster, to
 * the network or to `synod`. The kernel is the judge: each job takes a file lock without waiting,
 * which is free only once all processes of the previous job are gone.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { MAIN } from '../processes/synod-command.ts';
import { startCluster } from '../support/cluster.ts';
import { makeFolder } from '../support/pipe.ts';

const RUNS = 1_000;
const NAMES = ['a', 'b', 'c', 'd', 'e', 'f'];
/** One run in so many has a long job, and meets a fault of its own. */
const STRUCK_EVERY = 12;
/** Longer than a lease, so that locks change hands during a fault. */
const FAULT_MS = 4_000;
const CALM_MS = 3_000;
/** A replica starts slowly beside twelve commands that start again and again. */
const RESTART_MS = 90_000;

const BEGIN = 'exec 9>"$0"; export verdict=alone; flock -n 9 || verdict=overlap';
const SHORT_JOB = 'echo $verdict; sleep 0.05';
const WORK = 'echo $verdict; sleep 20 & wait';
const LONG_JOBS = {
  'ends on SIGTERM': WORK,
  'ignores SIGTERM': `trap '' TERM; ${WORK}`,
  'is slow to stop': `trap 'sleep 4; exit' TERM; ${WORK}`,
  'has a stubborn child': `(trap '' TERM; ${WORK}) & wait`,
  'has a stubborn child in another session': `setsid sh -c "trap '' TERM; ${WORK}" & wait`,
};

type Strike = (synod: ChildProcess, network: Network) => unknown;

const STRIKES: Record<string, Strike> = {
  'cut off': (_, network) => network.cut(),
  killed: (synod) => synod.kill('SIGKILL'),
  'stopped and cut off': (synod, network) => {
    network.cut();
    synod.kill('SIGTERM');
  },
  'cut off, and killed while its job stops': async (synod, network) => {
    network.cut();
    await sleep(2_200);
    synod.kill('SIGKILL');
  },
};

const CASES = Object.entries(LONG_JOBS).flatMap(([kind, job]) =>
  Object.entries(STRIKES).map(([how, strike]) => ({ job, strike, name: `${kind}, ${how}` })),
);

/** One machine's way to the replicas. When it is cut, all is lost and no connection closes. */
class Network {
  readonly urls: string[] = [];
  #isCut = false;

  async open(cluster: ReplicaCluster): Promise<this> {
    for (const { plan } of cluster.replicas) {
      const server = createServer({ noDelay: true }, (near) => {
        const far = connect({ host: plan.host, port: plan.clientPort, noDelay: true });
        this.#relay(near, far);
        this.#relay(far, near);
      });
      await once(server.listen(0, '127.0.0.1'), 'listening');
      onTestFinished(() => void server.close());
      const address = server.address();
      this.urls.push(`http://127.0.0.1:${typeof address === 'object' ? address?.port : ''}`);
    }
    return this;
  }

  cut(): void {
    this.#isCut = true;
  }

  heal(): void {
    this.#isCut = false;
  }

  #relay(from: Socket, to: Socket): void {
    from.on('data', (bytes) => this.#isCut || to.write(bytes));
    from.on('error', () => undefined).on('close', () => this.#isCut || to.end());
  }
}

async function disturb(cluster: ReplicaCluster, isOver: () => boolean): Promise<number> {
  const { links, replicas } = cluster;
  for (let faults = 0; ; faults += 1) {
    await sleep(CALM_MS);
    if (isOver()) return faults;
    const leader = await cluster.leader();
    const follower = cluster.replica((leader.id % replicas.length) + 1);
    const kinds: (() => unknown)[] = [
      () => leader.kill(),
      () => leader.pause(),
      () => links.isolate(leader.id),
      () => follower.pause(),
      () => replicas.forEach(({ id }) => links.isolate(id)),
      () => links.setRules(leader.id, follower.id, { cut: true }),
      () => cluster.kill(),
    ];
    await kinds[faults % kinds.length]?.();
    await sleep(FAULT_MS);
    links.heal();
    for (const replica of replicas) replica.resume();
    await cluster.start(RESTART_MS);
  }
}

test('1,000 jobs under "synod lock" never overlap', async () => {
  const cluster = await startCluster({ linkHost: '127.0.0.1' });
  const cwd = makeFolder();
  const overlaps: string[] = [];
  const holders = new Map<string, string>();
  const struck = new Set<string>();
  let [begun, ran] = [0, 0];
  const running = new Set<ChildProcess>();
  let isAborted = false;
  onTestFinished(() => {
    isAborted = true;
    for (const synod of running) synod.kill('SIGKILL');
  });
  const isOver = (): boolean => isAborted || ran >= RUNS || overlaps.length > 0;

  async function run(lock: string, network: Network): Promise<void> {
    begun += 1;
    const fault =
      begun % STRUCK_EVERY === 0 ? CASES[(begun / STRUCK_EVERY) % CASES.length] : undefined;
    const job = ['sh', '-c', `${BEGIN}; ${fault?.job ?? SHORT_JOB}`, lock];
    const synod = spawn(process.execPath, [MAIN, 'lock', lock, '--ttl', '2s', '--', ...job], {
      cwd,
      env: { ...process.env, SYNOD_ENDPOINTS: network.urls.join() },
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    synod.stdout.once('data', (verdict) => {
      ran += 1;
      if (String(verdict) !== 'alone\n') overlaps.push(`with a job that ${holders.get(lock)}`);
      holders.set(lock, fault?.name ?? 'is short');
      if (fault === undefined) return;
      struck.add(fault.name);
      fault.strike(synod, network);
    });
    running.add(synod);
    await once(synod, 'close');
    running.delete(synod);
    network.heal();
  }

  // Two machines for each lock, so that one waits while the other holds it.
  const machines = [...NAMES, ...NAMES].map(async (lock) => {
    const network = await new Network().open(cluster);
    while (!isOver()) await run(lock, network);
  });
  const [faults] = await Promise.all([disturb(cluster, isOver), ...machines]);
  console.log(`${ran} jobs in ${begun} runs, under ${faults} faults of the cluster`);
  expect(overlaps).toEqual([]);
  expect(struck).toEqual(new Set(CASES.map(({ name }) => name)));
});
