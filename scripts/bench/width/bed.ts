/** What a job of the width table is, and the clients and data with which it runs at one system. */
import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { promisify } from 'node:util';

import { type Client, connect } from '../../../src/client/client.ts';
import { Client as EtcdPortClient } from '../daily/client.ts';
import { drawValue } from '../requests.ts';
import { ADMIN_TOKEN } from '../synod.ts';
import type { System, SystemReplica } from '../system.ts';
import { many, times } from '../turns/site.ts';
import { at, expectThat, HttpClient, JsonClient, type Request } from '../turns/turn-clients.ts';

type Step = (bed: Bed, n: number) => unknown;

/** Each interface does the same work, and rejects if its result is incomplete. */
export interface Job {
  /** `#` stands for the size. */
  readonly what: string;
  readonly sizes?: readonly number[];
  /** Runs once for each size, at both systems. */
  readonly setUp?: Step;
  /** Runs before each call, and does not count. */
  readonly before?: Step;
  /** Whether the work that the replicas do after the response counts too. */
  readonly leavesWork?: true;
  readonly http?: Step;
  /** Runs at both systems, unless `portOf` names one. */
  readonly port?: (port: Pick<EtcdPortClient, 'ask'>, bed: Bed, n: number) => unknown;
  readonly portOf?: 'etcd';
  /** Whether `port` also runs as JSON. */
  readonly json?: true;
  readonly client?: Step;
  /** What the client is compared with, in place of etcd's gRPC. */
  readonly clientBeside?: 'etcdctl';
  readonly cli?: Step;
  readonly etcdctl?: Step;
}

export interface Values {
  readonly bytes?: number;
  readonly isText?: boolean;
  readonly lease?: number;
}

const CLI = resolve('dist/cli/synod.cjs');
/** The most that etcd allows in a transaction. */
export const TRANSACTION_PUTS = 128;
export const VALUE_BYTES = 256;
const WRITERS = 8;
const CALL_LIMIT_MS = 120_000;
/** The shell's `times` is exact to a millisecond. /proc counts children in steps of ten. */
const TIMED = '"$@" && times >&2';

export class Bed {
  readonly system: System;
  readonly leader: SystemReplica;
  readonly directory: string;
  readonly http: HttpClient;
  /** For the pages of the etcd port that are no methods. */
  readonly plain: HttpClient;
  readonly grpc: EtcdPortClient;
  readonly json: JsonClient;
  readonly client: Client;
  /** For changes of tokens and roles. */
  readonly admin: { readonly http: HttpClient; readonly json: JsonClient; readonly client: Client };
  /** What `setUp` and `before` leave for the calls: keys, and a revision or a lease. */
  prefix = '';
  id = 0;
  /** Of all programs that `run` has started. */
  programsCpuMs = 0;
  readonly #stored = new Set<string>();
  #names = 0;

  constructor(system: System, leader: SystemReplica, directory: string) {
    this.system = system;
    this.leader = leader;
    this.directory = directory;
    mkdirSync(directory, { recursive: true });
    this.http = new HttpClient(leader.clientUrl, '');
    this.plain = new HttpClient(leader.etcdUrl, '');
    this.grpc = new EtcdPortClient(leader.etcdUrl);
    this.json = new JsonClient(leader.etcdUrl, '');
    this.client = connect(leader.clientUrl, { timeoutMs: CALL_LIMIT_MS });
    this.admin = {
      http: new HttpClient(leader.clientUrl, ADMIN_TOKEN),
      json: new JsonClient(leader.etcdUrl, system.name === 'synod' ? ADMIN_TOKEN : ''),
      client: connect(leader.clientUrl, { token: ADMIN_TOKEN }),
    };
  }

  /** The keys of `prefix`, as etcd's API names them. */
  get range(): { key: Buffer; range_end: Buffer } {
    return {
      key: Buffer.from(this.prefix),
      range_end: Buffer.from(`${this.prefix.slice(0, -1)}0`),
    };
  }

  /** A hundred keys share a folder. */
  key(n = 0): string {
    return `${this.prefix}${String(Math.floor(n / 100)).padStart(4, '0')}/${String(n % 100).padStart(2, '0')}`;
  }

  /** Moves on to a prefix that has no keys. */
  renew(): void {
    this.#names += 1;
    this.prefix = `n${this.#names}/`;
  }

  /** Moves on to a prefix with these keys, which jobs share, and so must not change. */
  async share(count: number, values: Values = {}): Promise<void> {
    this.prefix = `${values.isText === true ? 't' : 'b'}${count}x${values.bytes ?? VALUE_BYTES}/`;
    if (!this.#stored.has(this.prefix)) await this.write(count, values);
    this.#stored.add(this.prefix);
  }

  write(count: number, values: Values = {}): Promise<void> {
    return many(count / TRANSACTION_PUTS, WRITERS, (batch) => {
      const first = batch * TRANSACTION_PUTS;
      const success = times(Math.min(TRANSACTION_PUTS, count - first), (n) => {
        const key = Buffer.from(this.key(first + n));
        return { request_put: { key, value: valueOf(values), lease: values.lease ?? 0 } };
      });
      return this.grpc.ask('Txn', { success });
    });
  }

  async revision(): Promise<number> {
    return Number(at(await this.grpc.ask('Range', { key: Buffer.from('-') }), 'header.revision'));
  }

  /** Reads a stream of the etcd port, on a connection of its own, up to its last response. */
  async stream<Name extends 'Snapshot' | 'Watch'>(
    name: Name,
    request: Request<Name>,
    isLast: (response: unknown) => boolean,
  ): Promise<void> {
    const client = new EtcdPortClient(this.leader.etcdUrl);
    await new Promise<void>((done, fail) => {
      const onResponse = (response: unknown): unknown => isLast(response) && done();
      AbortSignal.timeout(CALL_LIMIT_MS).addEventListener('abort', fail);
      client.ask(name, request, onResponse).then(onResponse, fail);
    }).finally(() => client.close());
  }

  /** `line` has the arguments, separated by spaces. With `lines`, the output must have as many. */
  synod(line: string, lines?: number): Promise<void> {
    return this.run([process.execPath, CLI, ...line.split(' ')], lines);
  }

  etcdctl(line: string, lines?: number): Promise<void> {
    return this.run(['etcdctl', ...line.split(' ')], lines);
  }

  /** Runs a program in `directory`, with the file `input` as its standard input, if given. */
  async run(words: readonly string[], lines?: number, input = '/dev/null'): Promise<void> {
    const env = {
      PATH: process.env['PATH'],
      HOME: this.directory,
      SYNOD_ENDPOINTS: this.leader.clientUrl,
      ETCDCTL_ENDPOINTS: this.leader.etcdUrl,
      ETCDCTL_COMMAND_TIMEOUT: `${CALL_LIMIT_MS}ms`,
    };
    const { stderr, stdout } = await promisify(execFile)(
      'bash',
      ['-c', `exec <${input}; ${TIMED}`, 'bash', ...words],
      { env, cwd: this.directory, encoding: 'buffer', maxBuffer: Infinity, timeout: CALL_LIMIT_MS },
    );
    const ofChildren = stderr.toString().trimEnd().split('\n').at(-1) ?? '';
    for (const [, minutes, seconds] of ofChildren.matchAll(/(\d+)m([\d.]+)s/g))
      this.programsCpuMs += 1_000 * (60 * Number(minutes) + Number(seconds));
    if (lines !== undefined) expectLines(stdout, lines);
  }

  /** Reads a list of `/v1` in one response. */
  async lines(target: string, count: number): Promise<void> {
    const headers = { accept: 'application/x-ndjson' };
    expectLines(await this.http.bytes(`GET ${target}`, { headers }), count);
  }
}

export function valueOf({ bytes = VALUE_BYTES, isText = false }: Values = {}): Buffer {
  return isText ? Buffer.from(drawValue(bytes / 2).toString('hex')) : drawValue(bytes);
}

/** Reads from a stream until its items add up to `count`. */
export async function take<Item>(
  items: AsyncIterable<Item>,
  count: number,
  sizeOf: (item: Item) => number = () => 1,
): Promise<void> {
  let found = 0;
  for await (const item of items) {
    found += sizeOf(item);
    if (found >= count) break;
  }
  expectThat(found, count, 'items');
}

function expectLines(bytes: Buffer, count: number): void {
  let found = 0;
  for (let end = bytes.indexOf(10); end >= 0; end = bytes.indexOf(10, end + 1)) found += 1;
  expectThat(found, count, 'lines');
}
