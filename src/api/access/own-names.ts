/**
 * The host names that browsers may use for this replica, as a defence against DNS rebinding. An
 * attacker can point a web page's domain at 127.0.0.1, and the browser then lets that page read and
 * write here. Only the `Host` header reveals this. Non-browser clients may send any `Host`, as they
 * do through a proxy.
 */
import { isIP } from 'node:net';
import type { ReplicaApi } from '../../host/api.ts';

const SHOWN_CHARS = 253;

export class OwnNames {
  readonly #replica: Pick<ReplicaApi, 'status'>;
  readonly #names: readonly string[];

  /** `names` are in lower case. `*.example.com` covers all names below it, and `*` every name. */
  constructor(replica: Pick<ReplicaApi, 'status'>, names: readonly string[] = []) {
    this.#replica = replica;
    this.#names = ['localhost', '*.localhost', ...names].map(withoutDot);
  }

  /** Why a browser request to these host names is refused; `undefined` if it is allowed. */
  refusalOf(hosts: readonly string[], socket: object): string | undefined {
    const foreign = hosts
      .map(nameIn)
      .find((name) => !this.#has(name) && !isCertified(name, socket));
    if (foreign === undefined) return undefined;
    return (
      `a browser may not use this replica under the name "${foreign.slice(0, SHOWN_CHARS)}": if ` +
      'the name is yours, such as that of a proxy, add it to the setting allowedHosts ' +
      '(SYNOD_ALLOWED_HOSTS)'
    );
  }

  #has(name: string): boolean {
    if (isIP(name) !== 0) return true;
    const covers = (own: string): boolean =>
      own.startsWith('*') ? name.endsWith(own.slice(1)) : own === name;
    if (this.#names.some(covers)) return true;
    const { members } = this.#replica.status();
    return members.some(({ clientUrl }) => nameIn(new URL(clientUrl).host) === name);
  }
}

/** The name in a `Host` header, without the port or the brackets of an IPv6 address. */
function nameIn(host: string): string {
  return withoutDot(host.toLowerCase().replace(/:\d*$/, '')).replace(/^\[(.*)\]$/, '$1');
}

function withoutDot(name: string): string {
  return name.replace(/\.$/, '');
}

/** Whether the connection uses TLS and this replica's certificate covers the host name. */
function isCertified(name: string, socket: object): boolean {
  // Load `node:tls` lazily, so that not every start pays for it.
  const { TLSSocket } = process.getBuiltinModule('node:tls');
  if (!(socket instanceof TLSSocket) || !/^[\w-][\w.-]*$/.test(name)) return false;
  return socket.getX509Certificate()?.checkHost(name) !== undefined;
}
