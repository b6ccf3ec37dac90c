/** `npm run cluster`: runs replicas on this machine, restarts them, and prints their logs. */
import { mkdirSync } from 'node:fs';
import { isatty } from 'node:tty';
import { keepDebuggerClosed } from '../src/process/debugger-signal.ts';
import { guardOutput } from '../src/process/lost-output.ts';
import { onEndSignals } from '../src/process/signals.ts';
import { LogOutput, openStandardOutput } from '../src/process/log-output.ts';
import { UsageError } from './command-line.ts';
import { reportEarlyEnd } from './early-end.ts';
import { FAULT, IS_IN_ANY_FOLDER, SYNOD } from './local-cluster/called-as.ts';
import {
  type ClusterShape,
  deleteCluster,
  hasLinks,
  prepareFolder,
  readShape,
} from './local-cluster/data-folder.ts';
import { Launcher } from './local-cluster/launcher.ts';
import { logView } from './local-cluster/log-view.ts';
import {
  CLUSTER_HELP,
  type ClusterOptions,
  parseClusterOptions,
  shapeFor,
} from './local-cluster/options.ts';
import { endOrphans } from './local-cluster/orphans.ts';
import { portsInUse } from './local-cluster/ports-in-use.ts';
import { joinOthers, restoreInto } from './local-cluster/restored-cluster.ts';

keepDebuggerClosed();
reportEarlyEnd();

const READY_MS = 60_000;
const FINISH_MS = 300;
/**
 * Does not block: otherwise a terminal paused with Ctrl-S would keep the launcher from stopping.
 */
const screen = new LogOutput(
  openStandardOutput(),
  (dropped) => `... ${dropped} lines are missing\n`,
);
process.on('exit', () => screen.finish(FINISH_MS));
const view = logView(isatty(1) && process.env['NO_COLOR'] === undefined);

function print(text: string): void {
  screen.write(`${text}\n`);
}

function report(text: string): void {
  print(view.ofLauncher(text));
}

async function run(options: ClusterOptions): Promise<void> {
  const { folder } = options;
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const existing = readShape(folder);
  const shape = shapeFor(options, options.fresh ? undefined : existing);
  const launcher = new Launcher(folder, shape, {
    onLogLine: (id, line) => print(view.ofReplica(id, line)),
    onEvent: (id, text) => report(`replica ${id} ${text}`),
    onLinksEvent: report,
  });
  if (!(await launcher.lock())) throw new Error(`${folder} is in use by another launcher`);
  stopOnSignals(launcher);
  try {
    const earlier = Array.from({ length: existing?.replicas ?? 0 }, (_, index) => index + 1);
    await endOrphans(folder, earlier, report);
    if (options.fresh) deleteCluster(folder);
    const taken = await portsInUse(launcher.addresses);
    if (taken.length > 0) {
      throw new Error(`in use: port ${taken.join(', port ')}; choose others with --port BASE`);
    }
    if (options.restore === undefined) prepareFolder(folder, shape);
    else await restore(options.restore, launcher, { folder, shape });
    if (hasLinks(folder)) {
      await launcher.openLinks();
      report(`the replicas reach each other through links, until ${FAULT} heal`);
    }
  } catch (error) {
    await launcher.stop();
    throw error;
  }
  report(`${shape.replicas} ${shape.replicas === 1 ? 'replica' : 'replicas'}, data in ${folder}`);
  launcher.start();
  if (options.restore !== undefined) await joinOthers(launcher.addresses);
  if (await launcher.becomeReady(READY_MS)) greet(launcher);
  else report('not all replicas are ready yet');
}

async function restore(
  file: string,
  { addresses }: Launcher,
  { folder, shape }: { readonly folder: string; readonly shape: ClusterShape },
): Promise<void> {
  if (readShape(folder) !== undefined) {
    throw new Error(`${folder} has a cluster: use another --data, or delete it with --fresh`);
  }
  prepareFolder(folder, shape, { founders: 1 });
  try {
    report(await restoreInto(folder, file, addresses));
  } catch (error) {
    deleteCluster(folder);
    throw error;
  }
}

function greet(launcher: Launcher): void {
  const { addresses } = launcher;
  print('');
  for (const { id, clientUrl, etcdPort, peerPort } of addresses) {
    const etcd = etcdPort === undefined ? '' : `   etcd on ${etcdPort}`;
    print(`  replica ${id}   ${clientUrl}   peers on ${peerPort}${etcd}`);
  }
  print(`
  Ready. Try this in another terminal:

${IS_IN_ANY_FOLDER ? commandsFor(launcher) : requestsFor(launcher)}

  Or look at the cluster in a browser: ${addresses[0]?.clientUrl ?? ''}/ui/

  Ctrl-C stops the cluster and keeps its data. To cause faults: ${FAULT} --help
`);
}

function requestsFor({ addresses }: Launcher): string {
  const urlOf = (index: number) => addresses[index % addresses.length]?.clientUrl ?? '';
  return `    curl --fail -X PUT -H 'Content-Type: text/plain' -d 'hello' ${urlOf(0)}/v1/kv/greeting
    curl --fail ${urlOf(1)}/v1/kv/greeting
    curl --fail ${urlOf(2)}/v1/cluster`;
}

/** The command finds a cluster at the usual ports by itself. */
function commandsFor({ addresses }: Launcher): string {
  const urls = addresses.map(({ clientUrl }) => clientUrl);
  const isUsual = urls[0] === 'http://127.0.0.1:7600';
  return `${isUsual ? '' : `    export SYNOD_ENDPOINTS=${urls.join(',')}\n`}    ${SYNOD} put greeting hello
    ${SYNOD} get greeting
    ${SYNOD} status`;
}

/** The first signal stops the replicas gracefully, the second one kills them. */
function stopOnSignals(launcher: Launcher): void {
  let isStopping = false;
  const stop = (signal: NodeJS.Signals) => {
    if (isStopping) {
      launcher.killNow();
      process.exit(1);
    }
    isStopping = true;
    report(`${signal}: stopping the replicas`);
    launcher.stop().then(
      () => {
        report('stopped; the data is kept');
        process.exit(0);
      },
      (error: unknown) => fail(error),
    );
  };
  onEndSignals(stop);
  // Without a terminal, as under nohup, SIGHUP is ignored.
  const hasTerminal = [0, 1, 2].some((fd) => isatty(fd));
  process.on('SIGHUP', (signal) => (hasTerminal ? stop(signal) : undefined));
}

function fail(error: unknown): void {
  const isUsage = error instanceof UsageError;
  const text = error instanceof Error ? error.message : String(error);
  process.stderr.write(`cluster: ${text}${isUsage ? ' (see --help)' : ''}\n`);
  process.exitCode = isUsage ? 2 : 1;
}

try {
  const options = parseClusterOptions(process.argv.slice(2));
  if (options.isHelp) {
    guardOutput();
    console.log(CLUSTER_HELP);
  } else await run(options);
} catch (error) {
  fail(error);
}
