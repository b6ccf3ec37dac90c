/**
 * Whether only this machine can reach a host. Without a secret, a replica listens only on such
 * hosts.
 */
import { isIPv4 } from 'node:net';

export function isLoopback(host: string): boolean {
  if (host === 'localhost' || host === '::1') return true;
  return isIPv4(host) && host.startsWith('127.');
}
