/** A client of one replica's etcd port that never retries. */
import type { Credentials } from '../../etcd-wire/credentials.ts';
import type { EtcdApi, Exchange, Wire, WireOptions } from '../../etcd-wire/wire.ts';
import { type Outcome, type Request, type Respondent, WrongResponse } from '../client.ts';
import { failureOf } from './failures.ts';
import { RESPONSES, type Responses } from './responses.ts';
import { askInEtcdTerms, type Reply } from './translation.ts';
import { GrpcWire } from '../../etcd-wire/grpc-wire.ts';
import { JsonWire } from '../../etcd-wire/json-wire.ts';

export interface PortAddress {
  readonly replica: number;
  readonly url: string;
  readonly via: EtcdApi;
  readonly credentials?: Credentials;
}

const DEFAULT_LIMIT_MS = 3_000;

export class PortClient implements Respondent {
  readonly replica: number;
  readonly url: string;
  readonly via: EtcdApi;
  readonly credentials: Credentials;
  readonly #wire: Wire;

  constructor({ replica, url, via, credentials = {} }: PortAddress, options: WireOptions = {}) {
    this.replica = replica;
    this.url = url;
    this.via = via;
    this.credentials = credentials;
    this.#wire = wireOf(via, url, { credentials, ...options });
  }

  /** Makes the calls of etcd's API that mean the same as this request of `/v1`. */
  ask(request: Request): Promise<Outcome> {
    return askInEtcdTerms(this, request);
  }

  /** Makes a call that has one response. */
  async call<Name extends keyof Responses>(
    rpc: Name,
    message: object,
    limitMs = DEFAULT_LIMIT_MS,
  ): Promise<Reply<Responses[Name]>> {
    const signal = AbortSignal.timeout(limitMs);
    const responses: Responses[Name][] = [];
    try {
      for await (const response of this.stream({ rpc, message, signal, deadlineMs: limitMs })) {
        responses.push(response);
      }
    } catch (error) {
      return failureOf(error);
    }
    const [response] = responses;
    if (response !== undefined && responses.length === 1) return { type: 'ok', message: response };
    throw new WrongResponse(
      `${rpc} over ${this.via} got ${responses.length} responses instead of one`,
    );
  }

  /** Throws what `failureOf` takes. */
  async *stream<Name extends keyof Responses>(
    exchange: Exchange & { readonly rpc: Name },
  ): AsyncIterable<Responses[Name]> {
    const rpc: Name = exchange.rpc;
    for await (const response of this.#wire.exchange(exchange)) {
      const parsed = RESPONSES[rpc].safeParse(response);
      if (!parsed.success) {
        throw new WrongResponse(`not a response to ${rpc}: ${JSON.stringify(response)}`);
      }
      yield parsed.data;
    }
  }

  close(): Promise<void> {
    return this.#wire.close();
  }
}

export function wireOf(api: EtcdApi, url: string, options: WireOptions = {}): Wire {
  return api === 'grpc' ? new GrpcWire(url, options) : new JsonWire(url, options);
}
