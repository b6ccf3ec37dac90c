/**
 * How a replica blocks its event loop. The parameters are in a file, because a signal cannot carry
 * them.
 */
import { z } from 'zod';

export interface Burn {
  /** `loop`: does nothing. `garbage`: allocates and drops memory, so that it must be collected. */
  readonly type: 'loop' | 'garbage';
  readonly ms: number;
}

export const BURN_SIGNAL = 'SIGUSR2';

const burnSchema = z.strictObject({ type: z.enum(['loop', 'garbage']), ms: z.number().min(0) });

export function formatBurn(burn: Burn): string {
  return JSON.stringify(burn);
}

export function parseBurn(text: string): Burn {
  return burnSchema.parse(JSON.parse(text));
}

/** Next to the configuration file of the replica. */
export function burnFile(configFile: string): string {
  return `${configFile}.burn`;
}
