/** Numbers and durations as text. */
import { DURATION, durationMs } from '../../client/duration.ts';
import { type LeaseId, MAX_TTL_MS } from '../../kv/lifetime.ts';

const MS_PER_S = 1000;

export const DURATION_PATTERN = DURATION.source;

/** Parses a duration into ms. Returns `undefined` if it is invalid. */
export function parseDuration(text: string): number | undefined {
  const ms = durationMs(text);
  return Number.isNaN(ms) ? undefined : ms;
}

const WHOLE = /^(0|[1-9]\d{0,15})$/;

/** Parses a decimal integer from 0 to 2^53 - 1. Returns `undefined` for anything else. */
export function parseWhole(text: string): number | undefined {
  if (!WHOLE.test(text)) return undefined;
  const value = Number(text);
  return Number.isSafeInteger(value) ? value : undefined;
}

/** Formats a duration as whole seconds if possible, otherwise as ms. */
export function formatDuration(ms: number): string {
  return ms > 0 && ms % MS_PER_S === 0 ? `${ms / MS_PER_S}s` : `${ms}ms`;
}

const INTEGER = /^-?(?:0|[1-9]\d{0,15})$/;

/** Parses a signed decimal safe integer. Returns `undefined` for anything else. */
export function parseInteger(text: string): number | undefined {
  if (!INTEGER.test(text)) return undefined;
  const value = Number(text);
  if (!Number.isSafeInteger(value)) return undefined;
  return value === 0 ? 0 : value;
}

export const DURATION_RULE =
  'a duration such as 30s (a whole number and one unit: ms, s, m, h or d)';
export const TTL_RULE = `${DURATION_RULE}, above zero and at most ten years`;

export function parseTtlMs(text: string): number | undefined {
  const ms = parseDuration(text);
  return ms !== undefined && ms >= 1 && ms <= MAX_TTL_MS ? ms : undefined;
}

export function parseLeaseId(text: string): LeaseId | undefined {
  const id = parseWhole(text);
  return id !== undefined && id > 0 ? id : undefined;
}
