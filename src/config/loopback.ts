/** Detects loopback hosts. Without a cluster secret, a replica may listen only on loopback. */
import { isIPv4 } from 'node:net';

export function isLoopback(host: string): boolean {
  if (host === 'localhost' || host === '::1') return true;
  return isIPv4(host) && host.startsWith('127.');
}
