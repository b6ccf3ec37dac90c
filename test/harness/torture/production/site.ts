/** The folder that the real `synod init` writes, and the processes and commands that use it. */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { type Client, connect } from '../../../../src/client/client.ts';
import { type Child, startChild } from '../../../../src/dev/processes/child.ts';
import { freePorts, reservePort } from '../../../../src/dev/processes/ports.ts';
import { useAuthority } from '../../../../src/dev/processes/replica-requests.ts';
import type { Credentials } from '../../etcd-wire/credentials.ts';
import { mergeObjects } from '../needs.ts';
import { TortureReplica } from '../replica.ts';
import type { RunFolder } from '../run-folder.ts';
import { PeerRelays } from './peer-relays.ts';

/** The replica whose process lives through the run, because a restart would hide its growth. */
export const SURVIVOR = 1;

const HOST = '127.0.0.1';
const SYNOD = resolve('dist', 'cli', 'synod.cjs');
const PRELOAD = new URL('heap-preload.js', import.meta.url).href;
const COMMAND_MS = 180_000;

export class Site {
  readonly folder: RunFolder;
  readonly replicas: TortureReplica[] = [];
  readonly relays = new PeerRelays();
  /** The current secret of the workloads' token. */
  appToken = '';
  readonly #services: Child[] = [];
  #admin: Client | undefined;
  #credentials: Credentials | undefined;

  private constructor(folder: RunFolder) {
    this.folder = folder;
  }

  /** Starts no replica. `settings` are added to the configuration of each. */
  static async create(folder: RunFolder, settings: object): Promise<Site> {
    const site = new Site(folder);
    mkdirSync(folder.dataFolder, { recursive: true });
    const ports = [await portsInRow(), await portsInRow(), await portsInRow()];
    await site.synod(`init --etcd ${ports.map((port) => `${HOST}:${port}`).join(' ')}`);
    for (const port of ports) await site.#addReplica(port, settings);
    useAuthority(site.read('ca.crt'), site.read('admin-token'));
    return site;
  }

  /** Those of the workloads. */
  get credentials(): Credentials {
    this.#credentials ??= { ca: this.read('ca.crt'), token: () => this.appToken };
    return this.#credentials;
  }

  get admin(): Client {
    const urls = this.replicas.map(({ clientUrl }) => clientUrl);
    this.#admin ??= connect(urls, { ca: this.read('ca.crt'), token: this.read('admin-token') });
    return this.#admin;
  }

  /** A path in the folder in which commands run. */
  path(...names: readonly string[]): string {
    return join(this.folder.dataFolder, ...names);
  }

  read(name: 'admin-token' | 'ca.crt' | 'secret'): string {
    return readFileSync(this.path('synod-cluster', 'operator', name), 'utf8').trim();
  }

  /** Runs a command in the context that `init` has saved. Rejects unless its status is 0. */
  async synod(line: string): Promise<string> {
    const options = { cwd: this.path(), env: this.#environment(), timeout: COMMAND_MS };
    const args = [SYNOD, ...line.split(' ')];
    return (await promisify(execFile)(process.execPath, args, options)).stdout.trim();
  }

  /** Starts a command that keeps running. */
  startService(name: string, args: readonly string[]): Child {
    const output = join(this.folder.path, `${name}.log`);
    const options = { output, environment: this.#environment() };
    const child = startChild('env', [...this.#measured(name), ...args], options);
    this.#services.push(child);
    return child;
  }

  heapFile(name: string): string {
    return this.path(`${name}.heap`);
  }

  async close(): Promise<void> {
    for (const service of this.#services) service.signal('SIGKILL');
    this.relays.close();
    await Promise.all([this.#admin?.close(), ...this.#services.map(({ ended }) => ended)]);
  }

  /** A relay takes the member's peer port, and the replica listens behind it. */
  async #addReplica(port: number, settings: object): Promise<void> {
    const id = this.replicas.length + 1;
    const machine = this.path('synod-cluster', `${HOST}-${port}`);
    const configFile = join(machine, 'config.json');
    const [peerPort = 0] = await freePorts(1);
    await this.relays.open(port + 1, peerPort);
    const edits = { listen: { peer: { host: HOST, port: peerPort } }, ...settings };
    const config = mergeObjects(JSON.parse(readFileSync(configFile, 'utf8')), edits);
    writeFileSync(configFile, JSON.stringify(config, undefined, 2));
    const plan = {
      id,
      host: HOST,
      clientPort: port,
      peerPort,
      etcdPort: port + 2,
      clientUrl: `https://${HOST}:${port}`,
      peerUrl: `https://${HOST}:${port + 1}`,
      directory: join(machine, 'data', 'replica'),
      configFile,
      logFile: join(this.folder.path, `replica-${id}.log`),
    };
    const command = ['env', ...this.#measured(`replica-${id}`), 'serve', '--config', configFile];
    this.replicas.push(new TortureReplica(plan, command));
  }

  /** The arguments of `env` that start `synod`, and make it report its heap. */
  #measured(name: string): readonly string[] {
    return [`HEAP_FILE=${this.heapFile(name)}`, process.execPath, '--import', PRELOAD, SYNOD];
  }

  /** The user's own contexts and variables could lead a command to another cluster. */
  #environment(): NodeJS.ProcessEnv {
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('SYNOD_'));
    return { ...Object.fromEntries(inherited), XDG_CONFIG_HOME: this.path('config') };
  }
}

/** The first of the three ports in a row that `synod init` gives a replica. */
async function portsInRow(): Promise<number> {
  for (;;) {
    const [port = 0] = await freePorts(1);
    if ((await reservePort(port + 1)) && (await reservePort(port + 2))) return port;
  }
}
