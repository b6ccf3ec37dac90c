/** How full a quota is, and its limits as they are entered in a form. */
import type { Quota } from '../../client/routes/quotas.ts';
import { SIZE_UNITS } from '../app/amounts.ts';

/** The server warns from the same share. */
export const WARNING_PERCENT = 80;

export interface Usage {
  /** Rounded down, so that 100 means full. */
  readonly percent: number;
  readonly state: 'free' | 'nearlyFull' | 'full' | 'over';
}

export function usageOf(used: number, max: number | null): Usage {
  // A limit of 0 that keeps a prefix empty needs no attention.
  if (max === null || used === 0) return { percent: 0, state: 'free' };
  const percent = max === 0 ? 100 : Math.floor((100 * used) / max);
  if (used >= max) return { percent, state: used > max ? 'over' : 'full' };
  return { percent, state: percent >= WARNING_PERCENT ? 'nearlyFull' : 'free' };
}

export function needsAttention({ bytes, keys, maxBytes, maxKeys }: Quota): boolean {
  return usageOf(keys, maxKeys).state !== 'free' || usageOf(bytes, maxBytes).state !== 'free';
}

export function isAbove({ bytes, keys, maxBytes, maxKeys }: Omit<Quota, 'etag'>): boolean {
  return keys > (maxKeys ?? Infinity) || bytes > (maxBytes ?? Infinity);
}

/** A byte limit in the largest unit that divides it, so that saving the form does not round it. */
export function sizeFields(max: number | null): { readonly text: string; readonly unit: number } {
  if (max === null || max === 0) return { text: `${max ?? ''}`, unit: SIZE_UNITS.MiB };
  const unit = Object.values(SIZE_UNITS).findLast((bytes) => max % bytes === 0) ?? 1;
  return { text: `${max / unit}`, unit };
}
