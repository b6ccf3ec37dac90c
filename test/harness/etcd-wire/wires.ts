/** Opens the wire of an API. */
import { GrpcWire } from './grpc-wire.ts';
import { JsonWire } from './json-wire.ts';
import type { EtcdApi, Wire, WireOptions } from './wire.ts';

export function wireOf(api: EtcdApi, url: string, options: WireOptions = {}): Wire {
  return api === 'grpc' ? new GrpcWire(url, options) : new JsonWire(url, options);
}
