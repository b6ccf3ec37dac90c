/** Parses `--to`: a revision, a time ago such as `10m`, or a time in ISO 8601. */
import { msIn } from '../client/environment.ts';
import { UsageError } from '../process/exit-status.ts';
import { parseWhole } from './durations.ts';

export interface MomentArgument {
  readonly revision?: number;
  readonly agoMs?: number;
  readonly timeMs?: number;
}

const ISO = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?) ?(Z|[+-]\d\d(?::?\d\d)?)?$/;

export function parseMoment(text: string): MomentArgument {
  if (/^\d+$/.test(text)) return { revision: parseWhole('--to', text) };
  const agoMs = msIn(text);
  if (agoMs <= Date.now()) return { agoMs };
  if (/^\d{4}-\d\d-\d\d$/.test(text))
    throw new UsageError(`--to: add the time of day, as in ${text}T00:00`);
  const [, day = '', time = '', zone = ''] = ISO.exec(text.toUpperCase()) ?? [];
  const offset = zone.replace(/^([+-]\d\d)$/, '$1:00');
  // A timestamp without a time zone is local time, as in ISO 8601.
  const timeMs = Date.parse(`${day}T${time.replace(',', '.')}${offset}`);
  // Reject dates such as 30 February, which `Date` rolls over into March.
  if (timeMs >= 0 && new Date(day).toISOString().startsWith(day)) return { timeMs };
  throw new UsageError(
    `--to: "${text}" is neither a revision nor a time`,
    'write a revision like 42, a time ago like 10m or 2h, or a time like 2026-03-01T14:05:00Z',
  );
}
