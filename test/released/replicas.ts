/** The three replicas of a released cluster, on the ports that its members expect. */
import { join } from 'node:path';
import { type ReplicaPlan, writeConfig } from '../../src/dev/processes/cluster-layout.ts';
import { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import { drawSecret } from '../../src/dev/processes/secret-file.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { READY_LIMIT_MS } from '../harness/processes/replica-cluster.ts';

export interface ReplicasOptions {
  /** The client port of replica 1. */
  readonly firstPort: number;
  readonly hasEtcd: boolean;
  readonly environment: Readonly<Record<string, string>>;
  /** The program and its `main.js`. By default, this build. */
  readonly commandOf?: (id: number) => readonly string[];
  readonly settings?: object;
  /** By default, the three members. */
  readonly ids?: readonly number[];
}

/** Writes their configuration files. The caller starts and ends them. */
export function replicasIn(folder: string, options: ReplicasOptions): readonly ReplicaProcess[] {
  const { commandOf = () => [process.execPath, 'dist/src/main.js'], settings } = options;
  const secretFile = join(folder, 'secret');
  drawSecret(secretFile);
  const plans = (options.ids ?? [1, 2, 3]).map((id): ReplicaPlan => {
    const port = options.firstPort + 10 * (id - 1);
    const directory = join(folder, `replica-${id}`);
    return {
      id,
      host: '127.0.0.1',
      clientPort: port,
      peerPort: port + 1,
      etcdPort: options.hasEtcd ? port + 2 : undefined,
      clientUrl: `http://127.0.0.1:${port}`,
      peerUrl: `http://127.0.0.1:${port + 1}`,
      directory,
      configFile: `${directory}.json`,
      logFile: `${directory}.log`,
    };
  });
  return plans.map((plan) => {
    writeConfig(plan, plans, { secretFile, settings });
    const replica = new ReplicaProcess(plan, [...commandOf(plan.id), '--config', plan.configFile]);
    replica.environment = options.environment;
    return replica;
  });
}

/** `becomeReady` would need a token, because it asks for the reasons. */
export async function start(replica: ReplicaProcess, limitMs = READY_LIMIT_MS): Promise<void> {
  replica.start();
  const isReady = async () => (await fetch(`${replica.clientUrl}/readyz`)).ok || undefined;
  const what = `readiness of replica ${replica.id}`;
  await waitFor(isReady, { what, limitMs }).catch((error: unknown) => {
    throw new Error(`replica ${replica.id} is not ready\n${replica.logTail()}`, { cause: error });
  });
}
