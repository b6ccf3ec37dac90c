/** `npm run cluster`: runs replicas on this machine, restarts them, and prints their logs. */
import { mkdirSync } from 'node:fs';
import { isatty } from 'node:tty';
import { messageOf } from '../config/unknown-values.ts';
import { keepDebuggerClosed } from '../process/debugger-signal.ts';
import { guardOutput } from '../process/lost-output.ts';
import { onEndSignals } from '../process/signals.ts';
import { complain, LogOutput, openStandardOutput } from '../process/log-output.ts';
import { UsageError } from './command-line.ts';
import { reportEarlyEnd } from './early-end.ts';
import { FAULT, SYNOD } from './local-cluster/called-as.ts';
import {
  addressesOf,
  type ClusterShape,
  deleteCluster,
  hasLinks,
  prepareFolder,
  readShape,
} from './local-cluster/data-folder.ts';
import { greetingOf } from './local-cluster/greeting.ts';
import { Launcher, type LauncherEvents } from './local-cluster/launcher.ts';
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
import { checkSettings } from './local-cluster/shared-settings.ts';
import { useCredentials } from './processes/replica-requests.ts';
import { needsToken } from './processes/replica-status.ts';

keepDebuggerClosed();
reportEarlyEnd();

const READY_MS = 60_000;
const FINISH_MS = 300;
const DRAIN_MS = 10_000;
/**
 * Does not block: otherwise a terminal paused with Ctrl-S would keep the launcher from stopping.
 */
const screen = new LogOutput(
  openStandardOutput(),
  (dropped) => `... ${dropped} lines are missing\n`,
);
process.on('exit', () => {
  screen.finish(FINISH_MS);
  if (screen.unwritten > 0) complain(`cluster: the last ${screen.unwritten} lines are missing\n`);
});
const view = logView(isatty(1) && process.env['NO_COLOR'] === undefined);

function print(text: string): void {
  screen.write(`${text}\n`);
}

function report(text: string): void {
  print(view.ofLauncher(text));
}

async function run(options: ClusterOptions): Promise<void> {
  const { folder } = options;
  const existing = readShape(folder);
  const shape = shapeFor(options, options.fresh ? undefined : existing);
  const founders = addressesOf(shape).slice(0, options.restore === undefined ? undefined : 1);
  const credentials = checkSettings(options.settings, founders);
  useCredentials(credentials);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const events: LauncherEvents = {
    onLogLine: (id, line) => print(view.ofReplica(id, line)),
    onEvent: (id, text) => report(`replica ${id} ${text}`),
    onLinksEvent: report,
  };
  const launcher = new Launcher(folder, shape, events, { ...options.settings, credentials });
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
  if (await launcher.becomeReady(READY_MS)) await greet(launcher, credentials.token !== undefined);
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

async function greet({ addresses }: Launcher, hasToken: boolean): Promise<void> {
  const isGuarded = (await needsToken(addresses[0]?.clientUrl ?? '')) ?? hasToken;
  if (hasToken && !isGuarded) {
    report(`access control was turned off in this cluster: turn it on with ${SYNOD} access on`);
  }
  print(greetingOf(addresses, isGuarded));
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
      async () => {
        report('stopped; the data is kept');
        await screen.drain(DRAIN_MS);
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
  const text = messageOf(error);
  process.stderr.write(`cluster: ${text}${isUsage ? ' (see --help)' : ''}\n`);
  process.exitCode = isUsage ? 2 : 1;
}

try {
  const options = parseClusterOptions(process.argv.slice(2), process.env);
  if (options.isHelp) {
    guardOutput();
    console.log(CLUSTER_HELP);
  } else await run(options);
} catch (error) {
  fail(error);
}
