/** Finds a port for clients that may serve only while access control is on. */
import { etcdAddressOf } from './etcd-settings.ts';
import { isLoopback } from './loopback.ts';
import type { Config } from './settings-schema.ts';

export interface ExposedPort {
  readonly setting: 'listen.client.host' | 'listen.etcd.host';
  readonly host: string;
}

/** A port that other machines can reach, unless `listen.client.open` lets them use it freely. */
export function exposedPortOf(config: Config): ExposedPort | undefined {
  const { host, open } = config.listen.client;
  if (open) return undefined;
  if (!isLoopback(host)) return { setting: 'listen.client.host', host };
  const etcd = etcdAddressOf(config);
  if (etcd === undefined || isLoopback(etcd.host)) return undefined;
  return { setting: 'listen.etcd.host', host: etcd.host };
}
