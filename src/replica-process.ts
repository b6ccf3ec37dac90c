/**
 * A replica's process: reads the configuration, runs the replica, and exits in one of these ways:
 *
 *   status 0   after SIGTERM or SIGINT, or when its launcher exits: a graceful shutdown
 *   status 1   at once: after a bug, a failed disk, a second signal, or a shutdown that took too long
 *   status 2   the configuration is invalid
 *   SIGKILL    like status 1, if a disk hangs and the process could not exit otherwise
 *
 * After SIGHUP, it reads the configuration again and keeps running (process/signals.ts).
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import type { Flag } from './config/flags.ts';
import type { Logger } from './monitoring/logger.ts';
import type { OtlpTracer } from './monitoring/tracing/otlp-tracer.ts';
import { type Config, describeConfig, loadConfig, type RunnableConfig } from './config/config.ts';
import { type ConfigSources, secretVariablesOf } from './config/setting-sources.ts';
import { tracingOf } from './config/tracing-variables.ts';
import { toError } from './runtime/errors.ts';
import { accessProblem } from './process/access-check.ts';
import { Credentials } from './process/credentials.ts';
import { JwtIssuers, readIssuers } from './process/jwt-issuers.ts';
import { PendingRestart } from './process/pending-restart.ts';
import { openTls, ownAddresses, tlsValidationErrors } from './process/port-certificates.ts';
import { onEndSignals, reload } from './process/signals.ts';
import { complain } from './process/log-output.ts';
import type { Log } from './process/log.ts';
import { foundingProblem } from './process/founding-check.ts';
import { guardOutput } from './process/lost-output.ts';
import { withUsableHosts } from './process/dual-stack.ts';
import { etcdAddressOf } from './config/etcd-settings.ts';
import { probeAddressOf } from './config/probe-address.ts';
import { maxConnectionsOf } from './config/connection-limit.ts';
import { memoryWarningsAtStart } from './config/memory-warnings.ts';
import { closePorts, exitInTime, killLater } from './process/forced-exit.ts';
import type { Embedding } from './process/server-loader.ts';
import type { Server, ServerOptions } from './server/parts.ts';
import { loadXxh64 } from './storage/xxh64.ts';
import { ServiceStatus } from './process/service-status.ts';

/** Maximum duration of an immediate exit, even if the disk hangs. */
const END_NOW_MS = 1800;
/** How long a shutdown waits for the collector to take the last spans. */
const LAST_EXPORT_MS = 250;
const KILLED = 'the disk does not respond, so the process kills itself\n';
const NO_REOPENING =
  'SIGUSR1 is ignored: the log is standard output, which cannot be opened again; with logrotate, ' +
  'use copytruncate';

/** The web UI's folder, next to the folder of the bundle. */
const PAGE_FOLDER = fileURLToPath(new URL('../ui', import.meta.url));

const packageSchema = z.object({ version: z.string() });

function versionOfThis(): string {
  const file = new URL('../../package.json', import.meta.url);
  return packageSchema.parse(JSON.parse(readFileSync(file, 'utf8'))).version;
}

/** Runs a replica process with the flags of its command line. */
export async function runReplica(flags: readonly Flag[], embedding?: Embedding): Promise<void> {
  const sources = { flags, env: { ...process.env }, settings: embedding?.settings };
  const loaded = loadConfig(sources);
  // Keeps the secrets out of child processes and crash reports.
  delete process.env['SYNOD_SECRET'];
  delete process.env['SYNOD_PREVIOUS_SECRET'];
  delete process.env['SYNOD_ADMIN_TOKEN'];
  delete process.env['OTEL_EXPORTER_OTLP_HEADERS'];
  delete process.env['OTEL_EXPORTER_OTLP_TRACES_HEADERS'];
  // Handle stdout write errors, except in a running replica, whose logger handles them itself.
  if (loaded.type !== 'config') guardOutput();
  switch (loaded.type) {
    case 'help':
      process.stdout.write(`${describeConfig()}\n`);
      return;
    case 'version':
      process.stdout.write(`${versionOfThis()}\n`);
      return;
    case 'refused':
      return refuse(loaded.problems);
    case 'checked':
      return check(loaded.config, loaded.hasAdminToken, sources);
    case 'config':
      return run(loaded, sources, embedding?.onListening);
  }
}

function refuse(problems: readonly string[]): void {
  complain(problems.map((problem) => `configuration: ${problem}\n`).join(''));
  process.exitCode = 2;
}

/**
 * Validates the configuration. Unlike startup, fails if peers or clients would reject this
 * replica's TLS certificate.
 */
async function check(
  config: Config,
  hasAdminToken: boolean,
  { env }: ConfigSources,
): Promise<void> {
  const opened = await openTls(config);
  if (opened.type === 'refused') return refuse(opened.problems);
  const read = await readIssuers(config);
  if (read.type === 'refused') return refuse(read.problems);
  const validationErrors = tlsValidationErrors(opened.ports, ownAddresses(config));
  const broken = validationErrors.filter(({ isBroken }) => isBroken);
  if (broken.length > 0) return refuse(broken.map(({ text }) => text));
  const problem =
    foundingProblem(config) ?? (await accessProblem(config, hasAdminToken, opened.ports));
  if (problem !== undefined) return refuse([problem]);
  process.stdout.write(`the configuration of replica ${config.replicaId} is valid\n`);
  const warnings = [
    ...validationErrors.map(({ text }) => text),
    ...memoryWarningsAtStart(config.limits),
    ...tracingOf(env).warnings,
  ];
  for (const text of warnings) process.stdout.write(`warning: ${text}\n`);
}

async function run(
  loaded: RunnableConfig,
  sources: ConfigSources,
  onListening?: () => void,
): Promise<void> {
  const { adminToken, secrets } = loaded;
  // The configuration has been read, so a SIGHUP must count from now on.
  let isReloadDue = false;
  let onHangup = (): void => void (isReloadDue = true);
  process.on('SIGHUP', () => onHangup());
  try {
    // Load the WebAssembly checksum code now, to fail while a version rollback is still possible.
    loadXxh64();
  } catch (error) {
    refuse([toError(error).message]);
    // Exit now: Node 20's `fetch` also needs WebAssembly, and would crash with a stack trace.
    process.exit();
  }
  const config = await withUsableHosts(loaded.config);
  const opened = await openTls(config);
  if (opened.type === 'refused') return refuse(opened.problems);
  const read = await readIssuers(config);
  if (read.type === 'refused') return refuse(read.problems);
  const problem =
    foundingProblem(config) ??
    (await accessProblem(config, adminToken !== undefined, opened.ports));
  if (problem !== undefined) return refuse([problem]);
  const jwts = new JwtIssuers();
  await jwts.use(read.issuers);
  // Loaded only now, because a check of the configuration needs neither.
  const { openLog } = await import('./process/log.ts');
  const { openServer } = await import('./server/server.ts');
  const log = await openLog(config.log, config.replicaId);
  const { logger } = log;
  const fatal = (error: unknown): never => endNow(log, error, 'fatal error');
  process.on('uncaughtException', fatal);
  const variables = secretVariablesOf(sources);
  const restart = new PendingRestart(sources, loaded);
  const credentials = new Credentials({ loaded, variables, ports: opened.ports, logger, restart });
  onHangup = () => reload(sources, { logger, credentials, jwts });
  if (isReloadDue) onHangup();
  process.on('SIGUSR1', () => logger.info(NO_REOPENING));
  logWarnings(logger);
  const version = versionOfThis();
  const { client, peer } = config.listen;
  const droppedLines = (): number => log.droppedLines();
  const options = {
    config,
    credentials,
    jwts,
    adminToken,
    logger,
    droppedLines,
    tracer: await openTracer(config, sources, logger),
    service: ServiceStatus.open(logger),
    version,
    webUiFolder: PAGE_FOLDER,
    onFatal: fatal,
  };
  const server = new RestartableServer(openServer, options, (error) =>
    endNow(log, error, 'cannot start'),
  );
  // Before the line below, so that a supervisor that has seen it gets a graceful shutdown.
  endOnSignals(server, config, log);
  logger.info({ version, dataDir: config.dataDir, node: process.version }, 'starting');
  if (secrets.secret === undefined)
    logger.warn('no secret is set: any process on this machine can pose as a peer');
  for (const text of memoryWarningsAtStart(config.limits)) logger.warn(text);
  const maxConnections = maxConnectionsOf(config);
  if (config.limits.clientConnections > maxConnections)
    logger.warn(
      `the process may open only few files: accepting at most ${maxConnections} client connections`,
    );
  await server.open();
  const clients = addressText(client);
  const peers = addressText(peer);
  logger.info({ clients, peers }, `serving clients on ${clients} and peers on ${peers}`);
  const address = etcdAddressOf(config);
  const etcd = address === undefined ? undefined : addressText(address);
  if (etcd !== undefined) logger.info({ etcd }, `serving clients of etcd on ${etcd}`);
  const probeAddress = probeAddressOf(config);
  const probes = probeAddress && addressText(probeAddress);
  if (probes !== undefined) logger.info({ probes }, `serving probes and metrics on ${probes}`);
  onListening?.();
}

/** Loads the OpenTelemetry SDK, but only if the environment names a collector. */
async function openTracer(
  { replicaId }: Config,
  { env }: ConfigSources,
  logger: Logger,
): Promise<OtlpTracer | undefined> {
  const { settings, warnings } = tracingOf(env);
  const warn = (text: string): void => logger.warn(text);
  for (const text of warnings) warn(text);
  if (settings === undefined) return undefined;
  const { OtlpTracer } = await import('./monitoring/tracing/otlp-tracer.ts');
  logger.info(`exporting spans to ${new URL(settings.url).origin}`);
  return new OtlpTracer({ settings, replicaId, version: versionOfThis(), warn });
}

type OpenServer = (options: ServerOptions, diskFull?: Error) => Promise<Server>;

/** A replica that has rejoined, has diverged or has run out of disk restarts within the process. */
class RestartableServer {
  readonly #openServer: OpenServer;
  readonly #options: Omit<ServerOptions, 'restartServer'>;
  readonly #onFailed: (error: unknown) => void;
  #server: Promise<Server> | undefined;
  #isClosing = false;

  constructor(
    openServer: OpenServer,
    options: Omit<ServerOptions, 'restartServer'>,
    onFailed: (error: unknown) => void,
  ) {
    this.#openServer = openServer;
    this.#options = options;
    this.#onFailed = onFailed;
  }

  async open(): Promise<void> {
    this.#server = this.#open();
    await this.#server.catch(this.#onFailed);
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    const server = await this.#server;
    await server?.close();
    const { config, tracer } = this.#options;
    await tracer?.close(Math.min(LAST_EXPORT_MS, config.timing.closeMs / 10));
  }

  #open(diskFull?: Error): Promise<Server> {
    const restartServer = (error?: Error): void => this.#restart(error);
    return this.#openServer({ ...this.#options, restartServer }, diskFull);
  }

  #restart(diskFull?: Error): void {
    if (this.#isClosing || this.#server === undefined) return;
    const next = this.#server
      .then((server) => this.#closeInTime(server))
      .then(() => this.#open(diskFull));
    this.#server = next;
    void next.catch(this.#onFailed);
  }

  /** If the disk hangs, the process must exit, so that its launcher can start it again. */
  async #closeInTime(server: Server): Promise<void> {
    const { closeMs } = this.#options.config.timing;
    const text = `had to restart, but did not shut down within ${closeMs} ms`;
    const timer = setTimeout(() => this.#onFailed(new Error(text)), closeMs);
    const cancelKill = killLater(closeMs + END_NOW_MS, `${text}: ${KILLED}`);
    await server.close();
    clearTimeout(timer);
    cancelKill();
  }
}

function endOnSignals(server: RestartableServer, config: Config, log: Log): void {
  let isEnding = false;
  const end = (why: string): void => {
    if (isEnding) endNow(log, new Error(`${why} while shutting down`), 'exiting at once');
    isEnding = true;
    log.logger.info({ why }, `${why}: shutting down gracefully`);
    const { closeMs } = config.timing;
    const untilMs = performance.now() + closeMs;
    const late = `did not shut down within ${closeMs} ms`;
    setTimeout(() => endNow(log, new Error(late), 'exiting at once'), closeMs).unref();
    // The shutdown timer cannot fire while this thread is blocked on the disk.
    killLater(closeMs + END_NOW_MS, `${late}: ${KILLED}`);
    server
      .close()
      .then(async () => {
        log.logger.info('shut down');
        await log.drain(untilMs - performance.now() - END_NOW_MS);
        log.finish();
        log.reportUnwritten();
        return exitInTime(0, untilMs - performance.now());
      })
      .catch((error: unknown) => endNow(log, error, 'could not shut down cleanly'));
  };
  onEndSignals(end);
  // An IPC channel means that a launcher started this replica. Shut down when the launcher exits.
  if (process.channel !== undefined) process.on('disconnect', () => end('the launcher is gone'));
}

/** Formats `host:port` as in a URL, with brackets around an IPv6 address. */
function addressText({ host, port }: { readonly host: string; readonly port: number }): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Exits within 2 s, even if the disk hangs. Nothing more is answered, sent or written. */
function endNow(log: Log, error: unknown, text: string): never {
  const err = toError(error);
  try {
    closePorts();
    // Arm the kill timer first: logging a stack trace reads a source map, and the disk may hang.
    killLater(END_NOW_MS, `${text}: ${err.message}: ${KILLED}`);
    log.finish();
    log.logger.fatal({ err }, `${text}: ${err.message}`);
    log.finish();
    log.reportUnwritten();
  } finally {
    exitInTime(1);
  }
}

/** By default Node writes warnings to standard error, and blocks until they are read. */
function logWarnings(logger: Logger): void {
  process.removeAllListeners('warning');
  process.on('warning', (err) => logger.warn({ err }, `warning from Node: ${err.message}`));
}
