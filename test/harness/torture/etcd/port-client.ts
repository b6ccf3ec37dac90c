/** A client of one replica's etcd port that never retries. */
import type { EtcdApi, Exchange, Wire, WireOptions } from '../../etcd-wire/wire.ts';
import { type Outcome, type Request, type Respondent, WrongAnswer } from '../client.ts';
import { failureOf } from './failures.ts';
import { RESPONSES, type Responses } from './responses.ts';
import { askInEtcdTerms, type Reply } from './translation.ts';
import { GrpcWire } from '../../etcd-wire/grpc-wire.ts';
import { JsonWire } from '../../etcd-wire/json-wire.ts';

export interface PortAddress {
  readonly replica: number;
  readonly url: string;
  readonly via: EtcdApi;
}

const DEFAULT_LIMIT_MS = 3_000;

export class PortClient implements Respondent {
  readonly replica: number;
  readonly url: string;
  readonly via: EtcdApi;
  readonly #wire: Wire;

  constructor({ replica, url, via }: PortAddress, options: WireOptions = {}) {
    this.replica = replica;
    this.url = url;
    this.via = via;
    this.#wire = wireOf(via, url, options);
  }

  /** Makes the calls of etcd's API that mean the same as this request of `/v1`. */
  ask(request: Request): Promise<Outcome> {
    return askInEtcdTerms(this, request);
  }

  /** Makes a call that has one answer. */
  async call<Name extends keyof Responses>(
    rpc: Name,
    message: object,
    limitMs = DEFAULT_LIMIT_MS,
  ): Promise<Reply<Responses[Name]>> {
    const signal = AbortSignal.timeout(limitMs);
    const answers: Responses[Name][] = [];
    try {
      for await (const answer of this.stream({ rpc, message, signal, deadlineMs: limitMs })) {
        answers.push(answer);
      }
    } catch (error) {
      return failureOf(error);
    }
    const [answer] = answers;
    if (answer !== undefined && answers.length === 1) return { type: 'ok', message: answer };
    throw new WrongAnswer(`${rpc} over ${this.via} got ${answers.length} answers instead of one`);
  }

  /** Throws what `failureOf` takes. */
  async *stream<Name extends keyof Responses>(
    exchange: Exchange & { readonly rpc: Name },
  ): AsyncIterable<Responses[Name]> {
    const rpc: Name = exchange.rpc;
    for await (const answer of this.#wire.exchange(exchange)) {
      const parsed = RESPONSES[rpc].safeParse(answer);
      if (!parsed.success) {
        throw new WrongAnswer(`not an answer to ${rpc}: ${JSON.stringify(answer)}`);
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
