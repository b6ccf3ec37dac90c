/** Warns about a port for clients that other machines can reach without TLS or without access control. */
import type { Config } from '../config/config.ts';
import { isLoopback } from '../config/loopback.ts';
import { etcdAddressOf } from '../config/etcd-settings.ts';
import { type Notice, notice } from '../notices/notice.ts';

interface OpenPort {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** The URL that is advertised to clients. */
  readonly url: string | undefined;
}

/** A warning if the client port is exposed without TLS or access control; else `undefined`. */
export function openPortWarning(config: Config, isAccessControlled: boolean): Notice | undefined {
  const url = config.members.find(({ id }) => id === config.replicaId)?.clientUrl;
  return warningOf({ name: 'client', ...config.listen.client, url }, config, isAccessControlled);
}

/** Like `openPortWarning`, for the etcd port. */
export function openEtcdPortWarning(
  config: Config,
  isAccessControlled: boolean,
): Notice | undefined {
  const address = etcdAddressOf(config);
  if (address === undefined) return undefined;
  return warningOf(
    { name: 'etcd', ...address, url: config.listen.etcd.url },
    config,
    isAccessControlled,
  );
}

function warningOf(
  { host, name, port, url }: OpenPort,
  config: Config,
  isAccessControlled: boolean,
): Notice | undefined {
  if (isLoopback(host)) return undefined;
  // An `https:` URL without `tls.client` means that a proxy terminates TLS for this port.
  const isEncrypted = config.tls.client !== undefined || url?.startsWith('https:');
  const missing = [
    ...(isEncrypted === true ? [] : [{ what: 'TLS', setting: 'tls.client' }]),
    ...(isAccessControlled ? [] : [{ what: 'access control', setting: 'adminTokenFile' }]),
  ];
  if (missing.length === 0) return undefined;
  const risk = isAccessControlled
    ? 'whoever can read the network can read values and tokens'
    : 'whoever reaches it can read and change everything';
  const settings = missing.map(({ setting }) => setting);
  const lacks = missing.map(({ setting, what }) => `${what} (set ${setting})`);
  const text = `other machines can reach the ${name} port, ${port}, without ${lacks.join(' and without ')}: ${risk}`;
  return notice('port_open', { name, port, settings }, text);
}
