/** Asks the cluster how much one revision can change. */
import { type AtomicLimits, atomicLimits } from '../client/atomic-limits.ts';
import type { Session } from './session.ts';

export function limitsOf(session: Session): Promise<AtomicLimits> {
  return atomicLimits((call) =>
    session.read((client, { signal }) => client.send({ ...call, signal })),
  );
}
