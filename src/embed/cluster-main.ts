/**
 * The child process behind `startCluster`. It runs the replicas and the proxies between them, and
 * deletes their data when it is stopped or its parent exits. Options arrive as a JSON argument.
 */
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { messageOf } from '../runtime/errors.ts';
import type { Links } from '../dev/links/links.ts';
import { layOutReplicas } from '../dev/processes/cluster-layout.ts';
import { ReplicaProcess } from '../dev/processes/replica-process.ts';
import { waitFor } from '../dev/processes/wait.ts';
import { keepDebuggerClosed } from '../process/early-signals.ts';
import { openTemporaryFolder } from '../storage/directory/temporary-folder.ts';
import type { Action, ClusterOptions } from './cluster.ts';

const SERVER = fileURLToPath(new URL('../main.js', import.meta.url));
const LIMIT_MS = 60_000;
const LEADER_MS = 20_000;
/** A temporary cluster skips the disk space reserve file, which is slow to write. */
const LIMITS = { diskReserveBytes: 0 };

keepDebuggerClosed();
const options: ClusterOptions = JSON.parse(process.argv[2] ?? '');
const { erase, path: directory } = await openTemporaryFolder(tmpdir());
const isolated = new Set<number>();
/** Fatal messages and non-log output from the replicas, such as configuration errors. */
const errors = new Set<string>();
let replicas: readonly ReplicaProcess[] = [];
let links: Links | undefined;

const ACTIONS: Readonly<Record<Action, (id: number) => Promise<object | void> | void>> = {
  open,
  leader,
  stop: async (id) => void (await replicas[id - 1]?.stop()),
  kill: (id) => replicas[id - 1]?.kill(),
  async start(id) {
    replicas[id - 1]?.start();
    await replicas[id - 1]?.haveStarted(LIMIT_MS);
  },
  isolate(id) {
    if (links === undefined) throw new Error('one replica has no peers: use { replicas: 3 }');
    isolated.add(id);
    links.isolate(id);
  },
  heal() {
    isolated.clear();
    links?.heal();
  },
};

async function open(): Promise<object> {
  const { etcd, limits, replicas: count = 1, ...others } = options;
  const layout = await layOutReplicas({
    replicas: count,
    directory,
    etcd,
    settings: { ...others, limits: { ...LIMITS, ...limits } },
    linkHost: count > 1 ? '127.0.0.1' : undefined,
  });
  ({ links } = layout);
  replicas = layout.plans.map((plan) => {
    const command = [process.execPath, ...process.execArgv, SERVER, '--config', plan.configFile];
    return new ReplicaProcess(plan, command, { detached: true, onLogLine });
  });
  for (const replica of replicas) replica.start();
  await Promise.all(replicas.map((replica) => replica.becomeReady(LIMIT_MS)));
  const described = replicas.map((one) => ({
    url: one.clientUrl,
    ...(etcd === true && { etcd: one.etcdUrl }),
  }));
  return { replicas: described };
}

function onLogLine(line: string): void {
  if (!line.startsWith('{')) errors.add(line.replace(/ \(in .*?\)/, ''));
  else if (line.includes('"level":60')) errors.add(String(JSON.parse(line).msg));
  process.stdout.write(`${line}\n`);
}

function leader(): Promise<object> {
  const connected = replicas.filter((one) => one.isRunning() && !isolated.has(one.id));
  if (2 * connected.length <= replicas.length) {
    throw new Error('there can be no leader, because no majority is running and connected');
  }
  const find = async (): Promise<object | undefined> => {
    const statuses = await Promise.all(connected.map((replica) => replica.status()));
    const id = statuses.find((status) => status?.role === 'leader')?.replica;
    const isAgreed = id !== undefined && statuses.every((status) => status?.leader === id);
    return isAgreed ? { id } : undefined;
  };
  return waitFor(find, { what: 'leader', limitMs: LEADER_MS });
}

async function serve({ action, id = 0 }: { action: Action; id?: number }): Promise<void> {
  let reply;
  try {
    reply = { type: 'reply', result: await ACTIONS[action](id) };
  } catch (error) {
    reply = { type: 'reply', error: [...errors].join('\n') || messageOf(error) };
  }
  errors.clear();
  if (process.connected) process.send?.(reply, undefined, undefined, () => undefined);
}

async function end(): Promise<never> {
  await Promise.all(replicas.map((replica) => replica.kill()));
  return process.exit();
}

process.once('exit', erase);
// Ignore write errors: they mean that the parent, which reads the log, has exited.
process.stdout.on('error', () => undefined);
for (const event of ['disconnect', 'SIGTERM', 'SIGINT']) process.on(event, () => void end());
let queue = Promise.resolve();
process.on('message', (request: { action: Action; id?: number }) => {
  queue = queue.then(() => serve(request));
});
if (!process.connected) await end();
