/** Signal handling: SIGTERM and SIGINT stop the process, and SIGHUP reloads the configuration. */
import { type Logger, setLogLevel } from '../monitoring/logger.ts';
import type { ConfigSources } from '../config/setting-sources.ts';
import type { Credentials } from './credentials.ts';
import type { JwtIssuers } from './jwt-issuers.ts';
import { stopWatchingNpm } from './npm-parent.ts';
import { loadAgain } from './pending-restart.ts';

const ECHO_MS = 500;

/**
 * Calls `end` on SIGTERM and SIGINT, ignoring duplicates from npm. When Ctrl-C or a service manager
 * signals the whole process group, npm forwards a signal that this process has already received.
 */
export function onEndSignals(end: (signal: NodeJS.Signals) => void): void {
  const isUnderNpm = process.env['npm_lifecycle_event'] !== undefined;
  const lastAtMs = new Map<NodeJS.Signals, number>();
  const receive = (signal: NodeJS.Signals): void => {
    stopWatchingNpm();
    const nowMs = performance.now();
    const sinceMs = nowMs - (lastAtMs.get(signal) ?? Number.NEGATIVE_INFINITY);
    lastAtMs.set(signal, nowMs);
    if (!isUnderNpm || sinceMs > ECHO_MS) end(signal);
  };
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, receive);
}

export interface Reloadable {
  readonly logger: Logger;
  readonly credentials: Credentials;
  readonly jwts: JwtIssuers;
}

/**
 * Applies the settings that can change while the replica runs: the log level, the issuers of JWTs,
 * and the files with secrets and certificates.
 */
export function reload(sources: ConfigSources, { credentials, jwts, logger }: Reloadable): void {
  const loaded = loadAgain(sources);
  if (loaded.type !== 'config') {
    const problems = loaded.type === 'refused' ? loaded.problems : [];
    const text =
      'SIGHUP: nothing was changed, because the configuration is invalid: ' + problems.join('; ');
    logger.error({ problems }, text);
    return;
  }
  setLogLevel(logger, loaded.config.log.level, 'SIGHUP');
  void credentials.reload(loaded);
  void jwts.reload(loaded.config, logger);
}
