/** A cluster whose replicas can each run another build. */
import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { ReplicaProcess } from '../../src/dev/processes/replica-process.ts';
import type { ReplicaCluster } from '../harness/processes/replica-cluster.ts';
import { layOutCluster, type TestClusterOptions } from './cluster.ts';
import type { ReleasedBuild } from './released-build.ts';
import { temporaryFolder } from './temporary-folder.ts';

const START_LIMIT_MS = 60_000;

/** Each replica runs the build to which its symbolic link points. */
export interface Upgrade {
  readonly cluster: ReplicaCluster;
  readonly linkOf: (replica: ReplicaProcess) => string;
}

/** Starts three replicas with this build. Later builds run on the same Node. */
export async function beginUpgrade(
  build: ReleasedBuild,
  options: TestClusterOptions = {},
): Promise<Upgrade> {
  const folder = temporaryFolder();
  const linkOf = ({ id }: { readonly id: number }): string => join(folder, `build-${id}`);
  const cluster = await layOutCluster({
    ...options,
    wrap: (id, [, , ...rest]) => [build.node, join(linkOf({ id }), 'dist/src/main.js'), ...rest],
  });
  for (const replica of cluster.replicas) symlinkSync(build.folder, linkOf(replica));
  await cluster.start(START_LIMIT_MS);
  return { cluster, linkOf };
}

/** Takes effect at the next start of the replica. */
export function install({ linkOf }: Upgrade, build: string, replica: ReplicaProcess): void {
  rmSync(linkOf(replica));
  symlinkSync(build, linkOf(replica));
}
