/**
 * The settings that `synod dev` passes to all replicas, from its flags and its environment.
 * Settings that the launcher controls are rejected rather than silently ignored.
 */
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { type Flag, wordOf } from '../../config/flags.ts';
import { loadConfig, unknownFlag } from '../../config/config.ts';
import { type ConfigSources, settingsOf } from '../../config/setting-sources.ts';
import { configSchema } from '../../config/settings-schema.ts';
import { UsageError } from '../../process/exit-status.ts';
import type { Credentials } from '../processes/replica-requests.ts';
import type { ReplicaAddress } from './data-folder.ts';
import { REPLICA_MAIN } from './local-replica.ts';

export const SETTINGS = [
  ...settingsOf(configSchema),
  { flag: '--config', variable: 'SYNOD_CONFIG' },
];

/** Flags that the launcher sets itself, each with a hint about what to use instead. */
const OWN: readonly (readonly [RegExp, string])[] = [
  [/^--(replica-id|members)$/, 'the launcher numbers the replicas; use --replicas'],
  [/^--data-dir$/, 'each replica has a directory of its own; use --data'],
  [/^--listen-etcd-port$/, 'each replica has a port of its own; use --etcd'],
  [/^--listen-probe-/, 'this cluster serves probes and metrics on its client ports'],
  [/^--listen-.*-port$/, 'each replica has ports of its own; use --port'],
  [/^--listen-/, 'this cluster listens on 127.0.0.1 only'],
  [/^--config$/, 'the launcher writes these files; give it settings as flags or variables'],
];

export interface SharedSettings {
  /** Flags for the replicas. Environment variables are simply inherited. */
  readonly flags: readonly Flag[];
  /** The ports that speak TLS. */
  readonly tls: readonly ('client' | 'peer')[];
}

/** Collects the settings for all replicas. Throws `UsageError` for unknown or reserved ones. */
export function sharedSettingsOf({ flags, env, otherFlags = [] }: ConfigSources): SharedSettings {
  const typed = flags.map(({ name }) => name);
  for (const { name, value } of flags) {
    const unknown = unknownFlag(name, [...otherFlags, '--help']);
    if (unknown !== undefined) throw new UsageError(unknown);
    if (value === undefined) throw new UsageError(`${name} needs a value`);
  }
  const given: string[] = [];
  for (const { flag, variable } of SETTINGS) {
    if (!typed.includes(flag) && env[variable] === undefined) continue;
    given.push(flag);
    const instead = OWN.find(([names]) => names.test(flag))?.[1];
    if (instead === undefined) continue;
    const what = typed.includes(flag) ? `${flag} cannot be used` : `${variable} must be unset`;
    throw new UsageError(`${what}: ${instead}`);
  }
  const hasTls = (port: string): boolean => given.some((flag) => flag.startsWith(`--tls-${port}-`));
  return { flags, tls: (['client', 'peer'] as const).filter(hasTls) };
}

/**
 * Validates the settings, and throws `UsageError` if the first replica could not start or reach its
 * peers. Returns the credentials that the launcher needs to query the replicas.
 */
export function checkSettings(
  { flags, tls }: SharedSettings,
  founders: readonly ReplicaAddress[],
): Credentials {
  const members = founders.map(({ clientUrl, id, peerUrl }) => ({ id, peerUrl, clientUrl }));
  const all = [
    { name: '--replica-id', value: '1' },
    { name: '--data-dir', value: '.' },
    { name: '--members', value: JSON.stringify(members) },
    ...flags,
  ];
  const loaded = loadConfig({ flags: all, env: process.env });
  if (loaded.type !== 'config') {
    throw new UsageError(loaded.type === 'refused' ? loaded.problems.join('\n') : loaded.type);
  }
  if (tls.length > 0) {
    const command = [REPLICA_MAIN, ...all.map(wordOf), '--check'];
    const { status, stderr } = spawnSync(process.execPath, command, { encoding: 'utf8' });
    if (status !== 0) throw new UsageError(stderr.trim());
  }
  const { adminToken: token, config } = loaded;
  if (config.tls.client === undefined) return { token };
  const { certFile, keyFile } = config.tls.client;
  return { token, tls: { certFile: path.resolve(certFile), keyFile: path.resolve(keyFile) } };
}
