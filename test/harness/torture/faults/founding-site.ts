/** Starts replicas outside of the run's cluster, each with its own list of members. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { freePorts } from '../../../../src/dev/processes/ports.ts';
import { type ReplicaPlan, writeConfig } from '../../../../src/dev/processes/cluster-layout.ts';
import { TortureReplica } from '../replica.ts';

const HOST = '127.0.0.1';
const PORTS_EACH = 2;

export class FoundingSite {
  readonly #folder = mkdtempSync(join(tmpdir(), 'synod-founding-'));
  readonly #secretFile: string;
  readonly #replicas: TortureReplica[] = [];

  constructor(secret: string) {
    this.#secretFile = join(this.#folder, 'secret');
    writeFileSync(this.#secretFile, `${secret}\n`, { mode: 0o600 });
  }

  /** Reserves addresses and folders for replicas with these ids, without starting them. */
  async plan(ids: readonly number[]): Promise<readonly ReplicaPlan[]> {
    const ports = await freePorts(ids.length * PORTS_EACH);
    return ids.map((id, at) => {
      const [peerPort = 0, clientPort = 0] = ports.slice(at * PORTS_EACH);
      const folder = join(this.#folder, `${this.#replicas.length}-${id}-${clientPort}`);
      return {
        id,
        host: HOST,
        directory: join(folder, 'replica'),
        configFile: join(folder, 'config.json'),
        logFile: join(folder, 'log'),
        peerPort,
        clientPort,
        peerUrl: `http://${HOST}:${peerPort}`,
        clientUrl: `http://${HOST}:${clientPort}`,
      };
    });
  }

  /** Starts a replica whose configuration names these members. */
  start(plan: ReplicaPlan, members: readonly ReplicaPlan[]): TortureReplica {
    mkdirSync(dirname(plan.configFile), { recursive: true, mode: 0o700 });
    writeConfig(plan, members, { secretFile: this.#secretFile });
    const main = resolve('dist', 'src', 'main.js');
    const command = [process.execPath, main, '--config', plan.configFile];
    const replica = new TortureReplica(plan, command);
    this.#replicas.push(replica);
    replica.start();
    return replica;
  }

  /** Kills all replicas and deletes their data. */
  async close(): Promise<void> {
    await Promise.all(this.#replicas.map((replica) => replica.leave()));
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
