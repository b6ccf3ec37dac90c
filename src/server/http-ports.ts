/** The probe port and the client port of a server. */
import { randomBytes } from 'node:crypto';
import { tlsFailureLog } from '../certificates/failure-log.ts';
import { probeAddressOf } from '../config/probe-address.ts';
import type { HttpOptions } from '../http/context.ts';
import { buildProbePort } from '../http/probe-port.ts';
import { buildHttpServer, type HttpServer } from '../http/server.ts';
import { setLogLevel } from '../monitoring/logger.ts';
import { httpLimits, limitsShown } from './limits.ts';
import { CLOCK, hostNamesOf, type ServerOptions } from './parts.ts';

const BOOT_NONCE_BYTES = 8;

/** Opens both ports in this order. If the second fails to open, closes the first and rejects. */
export async function openHttpPorts(
  options: ServerOptions,
  served: Pick<HttpOptions, 'api' | 'chores' | 'etcdUrl' | 'peerRefusals' | 'replica'>,
): Promise<readonly HttpServer[]> {
  const { config, credentials, logger } = options;
  const httpOptions: HttpOptions = {
    ...served,
    limits: httpLimits(config),
    clock: CLOCK,
    otherLimits: limitsShown(config),
    bootNonce: randomBytes(BOOT_NONCE_BYTES).toString('hex'),
    version: options.version,
    webUiFolder: options.webUiFolder,
    droppedLogLines: options.droppedLines,
    logger,
    logLevel: {
      get: () => logger.level,
      set: (level) => setLogLevel(logger, level, 'by request'),
    },
  };
  const http = buildHttpServer({
    ...httpOptions,
    tls: credentials.tls.client,
    onTlsFailure: tlsFailureLog('client', (text) => logger.warn(text)),
  });
  const probes = await openProbePort(options, httpOptions);
  try {
    await http.listen(config.listen.client);
  } catch (error) {
    await probes?.close();
    throw error;
  }
  return probes === undefined ? [http] : [probes, http];
}

async function openProbePort(
  { config, credentials, logger }: ServerOptions,
  ofClientPort: HttpOptions,
): Promise<HttpServer | undefined> {
  const address = probeAddressOf(config);
  if (address === undefined) return undefined;
  const port = buildProbePort({
    ...ofClientPort,
    isOpen: config.listen.probe.open,
    hostNames: hostNamesOf(config),
    bootNonce: randomBytes(BOOT_NONCE_BYTES).toString('hex'),
    tls: credentials.tls.client,
    onTlsFailure: tlsFailureLog('probe', (text) => logger.warn(text)),
  });
  await port.listen(address);
  return port;
}
