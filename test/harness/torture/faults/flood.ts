/** The plan and the report of a flood of writes, which runs in a thread of its own. */
export interface FloodPlan {
  readonly urls: readonly string[];
  /** The number of connections to each replica. */
  readonly connections: number;
  readonly prefix: string;
}

export interface FloodReport {
  /** How many responses, by status. `broken`: no response came. */
  readonly responses: Readonly<Record<string, number>>;
  /** Temporary refusals without a `Retry-After`. */
  readonly withoutRetryAfter: number;
}

/** The message that ends the flood. */
export const FLOOD_END = 'end';

const ALLOWED: ReadonlySet<string> = new Set(['200', '201', '429', '503', '504', '507', 'broken']);

/** What is wrong with the responses to a flood; `undefined` if they are all right. */
export function wrongInFlood({ responses, withoutRetryAfter }: FloodReport): string | undefined {
  const wrong = Object.keys(responses).filter((status) => !ALLOWED.has(status));
  if (wrong.length > 0) return `answered with ${wrong.join(', ')}`;
  if (withoutRetryAfter > 0)
    return `${withoutRetryAfter} responses of 429 or 503 without Retry-After`;
  return undefined;
}
