/** `synod dev`: runs replicas on this machine, restarts them, and prints their logs. */
import { existsSync, mkdirSync } from 'node:fs';
import path from 'node:path';
import { isatty } from 'node:tty';
import { wordOf } from '../config/flags.ts';
import type { ConfigSources } from '../config/setting-sources.ts';
import { readFileText } from '../config/text-encoding.ts';
import { messageOf } from '../runtime/errors.ts';
import { onEndSignals } from '../process/signals.ts';
import { complain, LogOutput, openStandardOutput } from '../process/log-output.ts';
import { whileLocked } from '../recovery/directory-lock.ts';
import { openScratch } from '../recovery/scratch-directory.ts';
import { type CalledAs, SYNOD } from './called-as.ts';
import {
  addressesOf,
  adminTokenFileOf,
  deleteCluster,
  hasLinks,
  prepareFolder,
  readShape,
} from './local-cluster/data-folder.ts';
import { greetingOf } from './local-cluster/greeting.ts';
import { Launcher, type LauncherEvents } from './local-cluster/launcher.ts';
import { logView } from './local-cluster/log-view.ts';
import {
  type ClusterFlags,
  clusterOptions,
  DEFAULT_PORT,
  shapeFor,
} from './local-cluster/options.ts';
import { endOrphans } from './local-cluster/orphans.ts';
import { portsInUse } from './local-cluster/ports-in-use.ts';
import { restoreInto } from './local-cluster/restored-cluster.ts';
import { checkSettings } from './local-cluster/shared-settings.ts';
import { type Credentials, useCredentials } from './processes/replica-requests.ts';
import { needsToken } from './processes/replica-status.ts';

const READY_MS = 60_000;
const FINISH_MS = 300;
const DRAIN_MS = 10_000;

/** Non-blocking output, so a terminal paused with Ctrl-S cannot keep the launcher from stopping. */
class Screen {
  readonly view = logView(isatty(1) && process.env['NO_COLOR'] === undefined);
  readonly output = new LogOutput(
    openStandardOutput(),
    (dropped) => `... ${dropped} lines are missing\n`,
  );

  constructor() {
    process.on('exit', () => {
      this.output.finish(FINISH_MS);
      const { unwritten } = this.output;
      if (unwritten > 0) complain(`synod: the last ${unwritten} lines are missing\n`);
    });
  }

  readonly print = (text: string): void => this.output.write(`${text}\n`);
  /** Prints a message from the launcher itself. */
  readonly report = (text: string): void => this.print(this.view.ofLauncher(text));
}

/** Starts the cluster, which runs until a signal. Resolves when it is ready, or on a timeout. */
export async function runCluster(
  flags: ClusterFlags,
  settings: ConfigSources,
  calledAs: CalledAs,
  onStart: (hasDefaultPorts: boolean) => void,
): Promise<void> {
  const options = clusterOptions(flags, settings, calledAs);
  const { folder, fresh = false } = options;
  const screen = new Screen();
  const { print, report, view } = screen;
  const existing = readShape(folder);
  const shape = shapeFor(options, fresh ? undefined : existing);
  const credentials = checkSettings(options.settings, addressesOf(shape));
  useCredentials(credentials);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const events: LauncherEvents = {
    onLogLine: (id, line) => print(view.ofReplica(id, line)),
    onEvent: (id, text) => report(`replica ${id} ${text}`),
    onLinksEvent: report,
  };
  const launcher = new Launcher(folder, shape, events, {
    flags: options.settings.flags.map(wordOf),
    credentials,
  });
  if (!(await launcher.lock())) throw new Error(`${folder} is in use by another launcher`);
  stopOnSignals(launcher, screen);
  let tokenFile: string | undefined;
  try {
    const earlier = Array.from({ length: existing?.replicas ?? 0 }, (_, index) => index + 1);
    await endOrphans(folder, earlier, report);
    if (fresh) await deleteUnused(folder, earlier);
    const taken = await portsInUse(launcher.addresses);
    if (taken.length > 0) {
      throw new Error(`in use: port ${taken.join(', port ')}; choose others with --port BASE`);
    }
    if (options.restore !== undefined) report(await restoreInto(folder, shape, options.restore));
    tokenFile = useOwnToken(folder, launcher, credentials);
    prepareFolder(folder, shape, tokenFile);
    if (hasLinks(folder)) {
      await launcher.openLinks();
      report(`the replicas reach each other through links, until ${calledAs.fault} heal`);
    }
  } catch (error) {
    await launcher.stop();
    throw error;
  }
  report(`${shape.replicas} ${shape.replicas === 1 ? 'replica' : 'replicas'}, data in ${folder}`);
  launcher.start();
  onStart(shape.port === DEFAULT_PORT);
  const isReady = await launcher.becomeReady(READY_MS);
  // For the demo, which starts this with an IPC channel. If it has ended, nobody needs to know.
  process.send?.({ isReady }, () => undefined);
  if (!isReady) return report('not all replicas are ready yet');
  const hasToken = (credentials.token ?? tokenFile) !== undefined;
  const isGuarded = (await needsToken(launcher.addresses[0]?.clientUrl ?? '')) ?? hasToken;
  if (hasToken && !isGuarded) {
    report(`access control was turned off in this cluster: turn it on with ${SYNOD} access on`);
  }
  print(greetingOf(launcher.addresses, isGuarded, calledAs, tokenFile));
}

/** Uses the admin token that a restore has made, unless the user gave one. Returns its file. */
function useOwnToken(folder: string, launcher: Launcher, given: Credentials): string | undefined {
  const file = adminTokenFileOf(folder);
  if (given.token !== undefined || !existsSync(file)) return undefined;
  const token = readFileText(file).trim();
  useCredentials({ ...given, token });
  launcher.shareToken(token);
  return file;
}

/** The first signal stops the replicas gracefully, the second one kills them. */
function stopOnSignals(launcher: Launcher, { output, report }: Screen): void {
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
        await output.drain(DRAIN_MS);
        process.exit(0);
      },
      (error: unknown) => {
        process.stderr.write(`synod: ${messageOf(error)}\n`);
        process.exitCode = 1;
      },
    );
  };
  onEndSignals(stop);
  // Without a terminal, as under nohup, SIGHUP is ignored.
  const hasTerminal = [0, 1, 2].some((fd) => isatty(fd));
  process.on('SIGHUP', (signal) => (hasTerminal ? stop(signal) : undefined));
}

/** A replica that was started by hand is no orphan, and may still have its directory open. */
async function deleteUnused(folder: string, ids: readonly number[]): Promise<void> {
  const directories = ids.map((id) => path.join(folder, `replica-${id}`));
  const scratch = await openScratch(undefined, []);
  try {
    await whileLocked(directories, scratch.path, () => deleteCluster(folder));
  } finally {
    await scratch.remove();
  }
}
