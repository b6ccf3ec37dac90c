/** The command line of `npm run cluster`. */
import path from 'node:path';
import { flagKeptByNpm } from '../../config/npm-flags.ts';
import { describeUnknownFlag } from '../../config/setting-sources.ts';
import { optionalWholeNumber, readCommandLine, UsageError } from '../command-line.ts';
import { CLUSTER_WITH, FAULT } from './called-as.ts';
import { DEFAULT_DATA_FOLDER, type ClusterShape, hasLinks } from './data-folder.ts';
import { SETTINGS, type SharedSettings, sharedSettingsOf } from './shared-settings.ts';

const DEFAULT_REPLICAS = 3;
const MAX_REPLICAS = 9;
const DEFAULT_PORT = 7600;
const PORTS_OF_A_REPLICA = 10;
const MAX_PORT = 65_535 - MAX_REPLICAS * PORTS_OF_A_REPLICA;

export const CLUSTER_HELP = `usage: ${CLUSTER_WITH} [--replicas N] [--port BASE] [--data DIR] [--fresh]
                   [--restore BACKUP] [--etcd] [--SETTING VALUE ...]

Runs a cluster on this machine and prints its log. Press Ctrl-C to stop it. The next run continues
with the same data.

  --replicas N   number of replicas, 1 to 9 (default: that of the existing data, or ${DEFAULT_REPLICAS})
  --port BASE    client port of replica 1 (default: that of the existing data, or ${DEFAULT_PORT}). Its peers
                 use BASE+1. Replica 2 uses BASE+10 and BASE+11, and so on
  --data DIR     folder for the data, the logs and the secret (default: ./data)
  --fresh        delete the data of an earlier cluster first
  --restore BACKUP
                 begin a new cluster with the keys of this backup
  --etcd         also serve clients of etcd, at each client port plus 2. The cluster keeps these ports
  --help         print this help

All replicas get the settings that you give here or in SYNOD_* variables, except for those that name
members, addresses or directories. For example:

  --admin-token-file FILE
                 turn on access control; or set SYNOD_ADMIN_TOKEN
  --tls-client-cert-file FILE --tls-client-key-file FILE
                 serve clients with TLS. "synod certs DIR" makes such files. --tls-peer-* likewise
  --log-level debug`;

export interface ClusterOptions {
  readonly isHelp: boolean;
  readonly folder: string;
  readonly fresh: boolean;
  readonly etcd: boolean;
  /** The file of a backup. */
  readonly restore: string | undefined;
  readonly replicas: number | undefined;
  readonly port: number | undefined;
  readonly settings: SharedSettings;
}

const OPTIONS = {
  replicas: { type: 'string' },
  port: { type: 'string' },
  data: { type: 'string' },
  fresh: { type: 'boolean', default: false },
  etcd: { type: 'boolean', default: false },
  restore: { type: 'string' },
  help: { type: 'boolean', short: 'h', default: false },
} as const;
/** These are no flags, and the refusal says why. */
const SECRETS = ['--admin-token', '--secret'];

/** Throws `UsageError`. */
export function parseClusterOptions(
  argv: readonly string[],
  env: NodeJS.ProcessEnv = {},
): ClusterOptions {
  const secret = SECRETS.find((flag) => argv.some((word) => word.split('=', 1)[0] === flag));
  if (secret !== undefined) throw new UsageError(describeUnknownFlag(secret, []));
  const settings = SETTINGS.map(({ flag }) => [flag.slice(2), { type: 'string' }] as const);
  const options = { ...Object.fromEntries(settings), ...OPTIONS };
  const flags = [...Object.keys(options).map((name) => `--${name}`), ...SECRETS];
  const kept = flagKeptByNpm(env, 'cluster', flags);
  if (kept !== undefined) throw new UsageError(kept);
  const { tokens, values } = readCommandLine({ args: [...argv], options, tokens: true });
  const given = tokens.flatMap((token) => (token.kind === 'option' ? [token.name] : []));
  const twice = given.find((name, at) => given.indexOf(name) < at);
  if (twice !== undefined) throw new UsageError(`--${twice}: is given twice`);
  return {
    isHelp: values.help,
    folder: folderOf(values.data),
    fresh: values.fresh,
    etcd: values.etcd,
    restore: values.restore,
    replicas: optionalWholeNumber('--replicas', values.replicas, { max: MAX_REPLICAS }),
    port: optionalWholeNumber('--port', values.port, { max: MAX_PORT }),
    settings: sharedSettingsOf(values, values.help ? {} : env),
  };
}

export function folderOf(data: string | undefined): string {
  if (data === '') throw new UsageError('--data: must not be empty');
  return data === undefined ? DEFAULT_DATA_FOLDER : path.resolve(data);
}

/** Throws if the options contradict the cluster that already exists in the folder. */
export function shapeFor(
  options: ClusterOptions,
  existing: ClusterShape | undefined,
): ClusterShape {
  const replicas = options.replicas ?? existing?.replicas ?? DEFAULT_REPLICAS;
  const port = options.port ?? existing?.port ?? DEFAULT_PORT;
  if (existing !== undefined && (existing.replicas !== replicas || existing.port !== port)) {
    throw new Error(
      `${options.folder} has a cluster of ${existing.replicas} replicas from port ${existing.port}: ` +
        'omit --replicas and --port, use another --data, or delete the cluster with --fresh',
    );
  }
  const { tls } = options.settings;
  const had = existing?.tls ?? [];
  // The cluster has stored the URLs of its members.
  if (existing !== undefined && had.join() !== tls.join()) {
    const how = had.length === 0 ? 'without TLS' : `with the settings tls.${had.join(' and tls.')}`;
    throw new Error(
      `${options.folder} has a cluster ${how}: start it that way, use another --data, or delete ` +
        'the cluster with --fresh',
    );
  }
  const shape = { replicas, port, ...(tls.length === 0 ? {} : { tls }) };
  if (existing?.etcd === true) return existing;
  if (!options.etcd) return shape;
  if (existing !== undefined && hasLinks(options.folder)) {
    throw new Error(
      `links use the ports that --etcd needs: start without it, and run ${FAULT} heal first`,
    );
  }
  return { ...shape, etcd: true };
}
