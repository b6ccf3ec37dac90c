/** Patroni and PostgreSQL, as real processes. */
import assert from 'node:assert/strict';
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { atExit } from '../../../src/dev/processes/at-exit.ts';
import { type Child, startChild } from '../../../src/dev/processes/child.ts';
import { freePorts } from '../../../src/dev/processes/ports.ts';
import { bareEnvironment, findProgram, outputOf } from './programs.ts';
import { eventually, type Sandbox } from './sandbox.ts';

/** The lowest that Patroni 3 and 4 both take. */
export const TIMES = { ttl: 20, loop_wait: 2, retry_timeout: 8 } as const;
const DEBIAN_FOLDER = '/usr/lib/postgresql';
/** PostgreSQL refuses to run as root. */
const NOBODY = 65_534;
const isRoot = process.getuid?.() === 0;

const standingSchema = z.object({ timeline: z.number() });

function postgresProgram(name: string): string | undefined {
  const versions = existsSync(DEBIAN_FOLDER) ? readdirSync(DEBIAN_FOLDER) : [];
  return findProgram(
    name,
    versions.map((version) => join(DEBIAN_FOLDER, version, 'bin')),
  );
}

export function missingForPatroni(): readonly string[] {
  return ['patroni', 'pg_controldata', 'psql'].filter((name) => !postgresProgram(name));
}

/** One Patroni and its PostgreSQL. */
export class Member {
  readonly name: string;
  readonly #folder: string;
  readonly #ports: { readonly api: number; readonly sql: number };
  readonly #forget: () => void;
  #child: Child;
  #isKilled = false;

  constructor(folder: string, name: string, ports: readonly number[], hosts: readonly string[]) {
    const [api = 0, sql = 0] = ports;
    this.name = name;
    this.#folder = join(folder, name);
    this.#ports = { api, sql };
    mkdirSync(this.#folder);
    if (isRoot) chownSync(this.#folder, NOBODY, NOBODY);
    this.#child = this.#spawn(hosts);
    this.#forget = atExit(() => this.#killBoth());
  }

  /** Stops Patroni. While the cluster is paused, PostgreSQL continues. */
  async stop(): Promise<void> {
    this.#child.signal('SIGTERM');
    await this.#child.ended;
  }

  /** Starts Patroni again, with these addresses for etcd. */
  start(hosts: readonly string[]): void {
    this.#child = this.#spawn(hosts);
  }

  /** What `patronictl` printed. */
  control(...args: readonly string[]): Promise<string> {
    return outputOf('patronictl', ['-c', join(this.#folder, 'patroni.yml'), ...args]);
  }

  get log(): string {
    return readFileSync(join(this.#folder, 'patroni.log'), 'utf8');
  }

  async standing(): Promise<z.infer<typeof standingSchema>> {
    const response = await fetch(`http://127.0.0.1:${this.#ports.api}/patroni`);
    return standingSchema.parse(await response.json());
  }

  /** As a load balancer asks: it runs as the primary, and holds the leader key. */
  async isPrimary(): Promise<boolean> {
    return (await fetch(`http://127.0.0.1:${this.#ports.api}/primary`, { method: 'OPTIONS' })).ok;
  }

  async sql(statement: string): Promise<string> {
    const place = ['-h', '127.0.0.1', '-p', `${this.#ports.sql}`, '-U', 'postgres'];
    return (await outputOf(postgresProgram('psql') ?? '', [...place, '-XAtc', statement])).trim();
  }

  /** As if the machine were gone: the leader key stays until its lease ends. */
  async kill(): Promise<void> {
    this.#forget();
    this.#killBoth();
    await this.#child.ended;
  }

  #spawn(hosts: readonly string[]): Child {
    const file = join(this.#folder, 'patroni.yml');
    writeFileSync(file, JSON.stringify(this.#config(hosts)));
    chmodSync(file, 0o644);
    return startChild('patroni', [file], {
      output: join(this.#folder, 'patroni.log'),
      environment: { ...bareEnvironment(), HOME: this.#folder },
      ...(isRoot && { user: NOBODY }),
    });
  }

  #killBoth(): void {
    if (this.#isKilled) return;
    this.#isKilled = true;
    this.#child.signal('SIGKILL');
    try {
      // Patroni detaches PostgreSQL. This signal ends it and its children at once.
      const pidText = readFileSync(join(this.#folder, 'data', 'postmaster.pid'), 'utf8');
      const pid = Number.parseInt(pidText, 10);
      if (pid > 0) process.kill(pid, 'SIGQUIT');
    } catch {
      // It does not run.
    }
  }

  #config(hosts: readonly string[]): object {
    const [api, sql] = [`127.0.0.1:${this.#ports.api}`, `127.0.0.1:${this.#ports.sql}`];
    return {
      scope: 'shop',
      name: this.name,
      restapi: { listen: api, connect_address: api },
      etcd3: { hosts },
      bootstrap: { dcs: TIMES, initdb: ['no-sync', { auth: 'trust' }] },
      watchdog: { mode: 'off' },
      postgresql: {
        listen: sql,
        connect_address: sql,
        data_dir: join(this.#folder, 'data'),
        bin_dir: dirname(postgresProgram('pg_controldata') ?? ''),
        pgpass: join(this.#folder, 'pgpass'),
        authentication: {
          superuser: { username: 'postgres' },
          replication: { username: 'copier' },
        },
        parameters: { unix_socket_directories: '', shared_buffers: '16MB' },
        basebackup: { checkpoint: 'fast' },
      },
    };
  }
}

export async function startMembers(
  sandbox: Sandbox,
  hosts: readonly string[],
): Promise<readonly Member[]> {
  if (isRoot)
    for (const one of [dirname(sandbox.directory), sandbox.directory]) chmodSync(one, 0o711);
  const members: Member[] = [];
  for (const name of ['anna', 'berta', 'carla']) {
    const member = new Member(sandbox.directory, name, await freePorts(2), hosts);
    sandbox.atEnd(() => member.kill());
    members.push(member);
  }
  return members;
}

export async function primaryOf(members: readonly Member[]): Promise<Member> {
  const [primary, second] = await eventually('primary', async () => {
    const responses = await Promise.all(members.map((one) => one.isPrimary()));
    return responses.includes(true) && members.filter((_, at) => responses[at]);
  });
  assert.ok(primary !== undefined && second === undefined, 'there are two primaries');
  // Patroni says so a moment before the promotion is complete.
  const isWritable = async () => (await primary.sql('select pg_is_in_recovery()')) === 'f';
  await eventually('end of the recovery', isWritable);
  return primary;
}

export async function allHaveRows(members: readonly Member[], rows: number): Promise<void> {
  await eventually('rows on every server', async () => {
    const counts = await Promise.all(members.map((one) => one.sql('select count(*) from orders')));
    return counts.every((count) => count === `${rows}`);
  });
}
