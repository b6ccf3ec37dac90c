/** Thrown by a command that finds records which contradict each other (state-check.ts). */
export class UnsoundStateError extends Error {
  constructor(problem: string) {
    super(
      `the state is inconsistent: ${problem}. Stop all replicas, and rebuild the cluster from ` +
        'their data directories with "synod recover", which repairs it',
    );
  }
}
