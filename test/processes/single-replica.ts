/** A cluster of one replica, configured by flags alone. It ends with its test. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';

export const LIMIT_MS = 20_000;
/** The cluster's secret, which must not appear in any log. */
export const CANARY = 'canary-canary-canary';

export interface SingleReplicaOptions {
  /** The `main.js` of another build. */
  readonly main?: string;
  readonly flags?: readonly string[];
  /** Limits how many files and connections the process may have open. */
  readonly openFiles?: number;
  readonly env?: Readonly<Record<string, string>>;
  /** Where its output goes: a file of its own, by default. */
  readonly logFile?: string;
}

let started = 0;

export class SingleReplica extends ReplicaProcess {
  constructor(folder: string, port: number, options: SingleReplicaOptions = {}) {
    const { main = 'dist/src/main.js', flags = [], openFiles } = options;
    const host = '127.0.0.1';
    started += 1;
    const plan = {
      id: 1,
      host,
      clientPort: port,
      peerPort: port + 1,
      clientUrl: `http://${host}:${port}`,
      peerUrl: `http://${host}:${port + 1}`,
      directory: folder,
      configFile: '',
      logFile: options.logFile ?? join(folder, '..', `replica-${started}.log`),
    };
    const { clientUrl, id, peerUrl } = plan;
    const args = [
      ['--replica-id', '1', '--data-dir', folder],
      ['--members', JSON.stringify([{ id, peerUrl, clientUrl }])],
      ['--listen-client-port', String(port), '--listen-peer-port', String(port + 1)],
    ];
    const limited =
      openFiles === undefined ? [] : ['sh', '-c', `ulimit -n ${openFiles}; exec "$0" "$@"`];
    const node = [process.execPath, '--disable-proto=delete', main];
    super(plan, [...limited, ...node, ...args.flat(), ...flags]);
    this.environment = { SYNOD_SECRET: CANARY, ...options.env };
    mkdirSync(join(folder, '..'), { recursive: true });
    this.start();
    onTestFinished(() => this.kill());
  }

  async ready(): Promise<this> {
    await this.becomeReady(LIMIT_MS);
    return this;
  }

  async says(text: string): Promise<void> {
    const found = () => this.wholeLog().includes(text) || undefined;
    await waitFor(found, { what: `line with "${text}"`, limitMs: LIMIT_MS });
  }

  /** The lines of its log that are JSON. */
  get lines(): readonly Record<string, unknown>[] {
    return this.wholeLog()
      .split('\n')
      .filter((line) => line.startsWith('{'))
      .map((line) => JSON.parse(line));
  }
}
