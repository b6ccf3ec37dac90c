/** Validates the options of `synod dev`, and derives the cluster's layout from them. */
import { flagKeptByNpm } from '../../config/npm-flags.ts';
import type { ConfigSources } from '../../config/setting-sources.ts';
import { UsageError } from '../../process/exit-status.ts';
import type { CalledAs } from '../called-as.ts';
import { type ClusterShape, dataFolder, hasLinks } from './data-folder.ts';
import type { Restore } from './restored-cluster.ts';
import { SETTINGS, type SharedSettings, sharedSettingsOf } from './shared-settings.ts';

const DEFAULT_REPLICAS = 3;
export const DEFAULT_PORT = 7600;

/** The flags of `synod dev`, before defaults are applied. */
export interface ClusterFlags {
  readonly data?: string;
  readonly fresh?: boolean;
  readonly etcd?: boolean;
  readonly restore?: Restore | undefined;
  readonly replicas?: number;
  readonly port?: number;
}

export interface ClusterOptions extends ClusterFlags {
  readonly folder: string;
  readonly settings: SharedSettings;
  readonly calledAs: CalledAs;
}

/** Resolves the options of `synod dev`. Throws `UsageError` if they are invalid. */
export function clusterOptions(
  flags: ClusterFlags,
  sources: ConfigSources,
  calledAs: CalledAs,
): ClusterOptions {
  const { env, otherFlags = [] } = sources;
  const all = [...SETTINGS.map(({ flag }) => flag), ...otherFlags, '--admin-token', '--secret'];
  const kept = flagKeptByNpm(env, 'cluster', all);
  if (kept !== undefined) throw new UsageError(kept);
  const folder = dataFolder(flags.data, calledAs);
  return { ...flags, folder, settings: sharedSettingsOf(sources), calledAs };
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
  // TLS cannot be switched on or off, because the cluster has stored its members' URLs.
  if (existing !== undefined && had.join() !== tls.join()) {
    const how = had.length === 0 ? 'without TLS' : `with the settings tls.${had.join(' and tls.')}`;
    throw new Error(
      `${options.folder} has a cluster ${how}: start it that way, use another --data, or delete ` +
        'the cluster with --fresh',
    );
  }
  const shape = { replicas, port, ...(tls.length === 0 ? {} : { tls }) };
  if (existing?.etcd === true) return existing;
  if (options.etcd !== true) return shape;
  if (existing !== undefined && hasLinks(options.folder)) {
    throw new Error(
      `links use the ports that --etcd needs: start without it, and run ${options.calledAs.fault} heal first`,
    );
  }
  return { ...shape, etcd: true };
}
