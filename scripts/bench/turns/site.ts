/** The cluster whose turns are measured, and what a row of the table is. */
import type { ReplicaProcess } from '../../../src/dev/processes/replica-process.ts';
import { type EtcdClient, GrpcClient, HttpClient, JsonClient, textAt } from './turn-clients.ts';

/** What rows need in the store. Making it is a row too. */
export interface Data {
  readonly what: string;
  readonly make: (site: Site) => Promise<unknown>;
}

export interface Kind {
  readonly what: string;
  readonly api: '/v1' | 'gRPC' | 'JSON';
  readonly needs?: readonly Data[];
  /** Rejects unless the requests had their full effect. */
  readonly run: (site: Site) => Promise<unknown>;
}

export class Site {
  /** Requests go to the first. */
  readonly replicas: readonly ReplicaProcess[];
  readonly token: string;
  /** How many keys the large ranges and leases have. */
  readonly keys: number;
  readonly v1: HttpClient;
  readonly present = new Set<Data>();
  /** Revisions and the secrets of tokens, which one row leaves for another. */
  readonly notes = new Map<string, string>();
  readonly #etcd = new Map<string, EtcdClient>();

  constructor(replicas: readonly ReplicaProcess[], token: string, keys: number) {
    this.replicas = replicas;
    this.token = token;
    this.keys = keys;
    this.v1 = this.v1As(token);
  }

  v1As(token: string): HttpClient {
    return new HttpClient(this.replicas[0]?.clientUrl ?? '', token);
  }

  etcd(api: Kind['api'], token = this.token): EtcdClient {
    const Client = api === 'gRPC' ? GrpcClient : JsonClient;
    const client =
      this.#etcd.get(api + token) ?? new Client(this.replicas[0]?.etcdUrl ?? '', token);
    this.#etcd.set(api + token, client);
    return client;
  }

  note(name: string): string {
    const note = this.notes.get(name);
    if (note === undefined) throw new Error(`no row has noted ${name}`);
    return note;
  }

  /** Resolves to the revision, once every replica has applied every write. */
  async catchUp(): Promise<number> {
    const ask = ({ clientUrl }: ReplicaProcess): Promise<unknown> =>
      new HttpClient(clientUrl, this.token).json('GET /v1/kv?prefix=none&count');
    return Number(textAt((await Promise.all(this.replicas.map(ask)))[0], 'revision'));
  }
}

type Steps<Client> = readonly [
  ...Data[],
  (client: Client, site: Site, api: Kind['api']) => Promise<unknown>,
];

function kindOf<Client>(
  head: Pick<Kind, 'what' | 'api'>,
  steps: Steps<Client>,
  clientOf: (site: Site) => Client,
): Kind {
  const needs = steps.filter((step) => typeof step !== 'function');
  const [run] = steps.filter((step) => typeof step === 'function');
  return { ...head, needs, run: async (site) => run?.(clientOf(site), site, head.api) };
}

/** A row of the client port. `steps` are the data that it needs, and then its requests. */
export function v1Row(what: string, ...steps: Steps<HttpClient>): Kind {
  return kindOf({ what, api: '/v1' }, steps, (site) => site.v1);
}

/** The same for the etcd port, over gRPC and as JSON. */
export function etcdRows(what: string, ...steps: Steps<EtcdClient>): readonly Kind[] {
  return (['gRPC', 'JSON'] as const).map((api) =>
    kindOf({ what, api }, steps, (site) => site.etcd(api)),
  );
}

export function times<One>(length: number, one: (n: number) => One): One[] {
  return Array.from({ length }, (_, n) => one(n));
}

export async function many(
  count: number,
  atOnce: number,
  one: (n: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < count) await one(next++);
  };
  await Promise.all(times(atOnce, work));
}
