/**
 * The port for health checks and metrics: a second HTTP server, which admits only those routes
 * (admission.ts). It has its own connections, so clients cannot use them up.
 */
import { AccessControl } from '../api/access/access-control.ts';
import type { OnLimit } from '../monitoring/metrics/limit-warnings.ts';
import { Outage } from '../api/outage.ts';
import type { PortTls } from '../certificates/port-tls.ts';
import type { OnTlsFailure } from '../certificates/tls-failures.ts';
import { KnownAccess } from '../host/access.ts';
import type { HttpOptions } from './context.ts';
import { buildHttpServer, type HttpServer } from './server.ts';

/** Few enough to fit into the margin of the limit on open files (connection-limit.ts). */
export const PROBE_PORT_CONNECTIONS = 64;

interface ProbePortOptions extends HttpOptions {
  readonly tls: PortTls | undefined;
  readonly onTlsFailure: OnTlsFailure;
  /** Whether the port has neither TLS nor tokens. */
  readonly isOpen: boolean;
  readonly hostNames: readonly string[];
}

export function buildProbePort(options: ProbePortOptions): HttpServer {
  const { api, isOpen, limits, replica, tls } = options;
  // An outage is measured in checks, so a shared one would begin twice as early.
  const outage = new Outage(replica);
  const onLimit: OnLimit = (limit, port) =>
    api.onLimit(limit === 'clientConnections' ? 'probeConnections' : limit, port && 'probe');
  return buildHttpServer({
    ...options,
    api: { ...api, onLimit, outage, access: isOpen ? withoutTokens(options) : api.access },
    limits: { ...limits, connections: PROBE_PORT_CONNECTIONS },
    tls: isOpen ? undefined : tls,
    probePort: { isOpen },
  });
}

/** Checks host names only. It knows no token, so an open port cannot be used to test one. */
function withoutTokens({ clock, hostNames, replica }: ProbePortOptions): AccessControl {
  const off = new KnownAccess({ hasAdminToken: false, memory: {} });
  return new AccessControl({
    clock,
    hostNames,
    replica: { access: () => off, clusterTimeMs: () => 0, status: () => replica.status() },
  });
}
