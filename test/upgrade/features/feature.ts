/** Something that users of a release rely on throughout an upgrade. */
import type { ReplicaProcess } from '../../../src/dev/processes/replica-process.ts';
import type { Call } from '../caller.ts';
import type { Site } from '../site.ts';

export interface Visit {
  readonly replica: ReplicaProcess;
  readonly call: Call;
  /** A new name for each step and replica, for keys, locks and tokens. */
  readonly name: string;
}

/** These run under load after each step of the upgrade. */
export interface Checks {
  /** At all replicas at once. */
  readonly atEach?: (visit: Visit) => Promise<void>;
  /** Only at the replica that has changed, for what is costly or concerns the whole cluster. */
  readonly atChanged?: (visit: Visit) => Promise<void>;
}

export interface Feature {
  /** Creates what must last through the upgrade. */
  readonly begin: (call: Call, site: Site) => Promise<Checks> | Checks;
}
