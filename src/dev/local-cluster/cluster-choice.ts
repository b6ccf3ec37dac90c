/** Finds the running cluster selected by `--data` or `--compose`. */
import type { CalledAs } from '../called-as.ts';
import { composeCluster } from './compose-cluster.ts';
import { askLauncher } from './control.ts';
import { dataFolder } from './data-folder.ts';
import { launcherCluster, type RunningCluster } from './running-cluster.ts';

export interface ClusterChoice {
  readonly data?: string;
  readonly compose?: boolean;
}

/** Finds the running cluster that the options select, or any by default; `undefined` if none. */
export async function findCluster(
  { compose = false, data }: ClusterChoice,
  calledAs: CalledAs,
): Promise<RunningCluster | undefined> {
  if (!compose) {
    const status = await askLauncher(dataFolder(data, calledAs), { do: 'status' });
    if (status !== undefined) return launcherCluster(data, calledAs);
    if (data !== undefined) return undefined;
  }
  const containers = composeCluster(calledAs);
  return compose || (await containers.hasContainers()) ? containers : undefined;
}
