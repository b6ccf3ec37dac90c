/** Decides from the results of a service's checks whether its key is there, and when to check next. */

export interface HealthLimits {
  /** How many checks in a row must fail for the key to go. */
  readonly failures: number;
  readonly intervalMs: number;
}

export interface Health {
  readonly isUp: boolean;
  readonly hasPassed: boolean;
  /** The checks that have failed since the last one that passed. */
  readonly failures: number;
}

export const UNCHECKED: Health = { isUp: false, hasPassed: false, failures: 0 };

const FIRST_PAUSE_MS = 50;

export function afterCheck(health: Health, passed: boolean, limits: HealthLimits): Health {
  if (passed) return { isUp: true, hasPassed: true, failures: 0 };
  const failures = health.failures + 1;
  return { isUp: health.isUp && failures < limits.failures, hasPassed: health.hasPassed, failures };
}

/** A service that is starting is checked sooner, so that its key does not wait for an interval. */
export function pauseMs({ failures, hasPassed }: Health, { intervalMs }: HealthLimits): number {
  return hasPassed ? intervalMs : Math.min(intervalMs, FIRST_PAUSE_MS * 2 ** failures);
}

/** Whether a failed check is worth a message. The first failures of a starting service are not. */
export function isAlarming(health: Health, limits: HealthLimits): boolean {
  return health.failures >= limits.failures && pauseMs(health, limits) === limits.intervalMs;
}
