/** What the two hooks and the Job `apply` work with. */
import type { ReleaseObjects } from './release-objects.ts';
import type { Plan } from './release.ts';
import type { Replicas } from './replicas.ts';
import type { Pace } from './steps.ts';

export interface Hook {
  readonly plan: Plan;
  readonly objects: ReleaseObjects;
  readonly pace: Pace;
  /** Reads the Secrets, and rejects if they are missing or wrong. */
  readonly connect: () => Promise<Replicas>;
}
