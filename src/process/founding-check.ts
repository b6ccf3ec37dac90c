/** Refuses to start on the data of a replaced cluster, whose revisions and fences would go back. */
import type { Config } from '../config/config.ts';
import { messageOf } from '../runtime/errors.ts';
import { clusterIdIn, readFoundingRecord } from '../storage/directory/founding-record.ts';

/** Returns why the replica must not start, or `undefined`. */
export function foundingProblem({ dataDir, foundedFile: file }: Config): string | undefined {
  if (file === undefined) return undefined;
  try {
    const record = readFoundingRecord(file);
    const found = record?.replaced.find((id) => id === clusterIdIn(dataDir));
    if (record === undefined || found === undefined) return undefined;
    return (
      `dataDir: ${dataDir} has the data of cluster ${found}, which cluster ${record.clusterId} has replaced. ` +
      'Mount or move the newer data there. To go back to the old cluster on purpose, although its ' +
      `revisions and fences are lower, delete ${file} on every machine, and start the replicas`
    );
  } catch (error) {
    return (
      `foundedFile: cannot read which cluster this replica belongs to (${messageOf(error)}). ` +
      `${file} must be a readable file, or missing from its folder: correct that, or set foundedFile to another path`
    );
  }
}
