/** Defaults and addresses derived from the etcd port's settings. */
import type { Config } from './settings-schema.ts';

/** Kubernetes' objects can reach 1.5 MiB. */
const VALUE_BYTES = 1_572_864;

/** If the etcd port is enabled, applies its defaults to settings that the operator left unset. */
export function withEtcdDefaults(
  config: Config,
  isGiven: (path: readonly string[]) => boolean,
): Config {
  if (config.listen.etcd.port === undefined || isGiven(['limits', 'valueBytes'])) return config;
  return { ...config, limits: { ...config.limits, valueBytes: VALUE_BYTES } };
}

/** The etcd port's listen address, or `undefined` if the port is off. */
export function etcdAddressOf({
  listen,
}: Config): { readonly host: string; readonly port: number } | undefined {
  const { host = listen.client.host, port } = listen.etcd;
  return port === undefined ? undefined : { host, port };
}

/** The etcd port's advertised URL. By default it uses the host of the member's `clientUrl`. */
export function etcdUrlOf({ listen, tls }: Config, clientUrl: string): string {
  const scheme = tls.client === undefined ? 'http' : 'https';
  return listen.etcd.url ?? `${scheme}://${new URL(clientUrl).hostname}:${listen.etcd.port}`;
}
