/** Parses `--to`: a revision, a time ago such as `10m`, or a time in ISO 8601. */
import { durationMs } from '../client/duration.ts';
import { UsageError } from '../process/exit-status.ts';
import { parseWhole } from './durations.ts';

export interface MomentArgument {
  readonly revision?: number;
  readonly agoMs?: number;
  readonly timeMs?: number;
}

const ISO = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?) ?(Z|[+-]\d\d(?::?\d\d)?)?$/;
/** The basic format of ISO 8601, which the names of backups and of an archive's files use. */
const BASIC = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)/;
const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

export function parseMoment(text: string): MomentArgument {
  if (/^\d+$/.test(text)) return { revision: parseWhole('--to', text) };
  const agoMs = durationMs(text);
  if (agoMs <= Date.now()) return { agoMs };
  if (/^\d{4}-\d\d-\d\d$/.test(text))
    throw new UsageError(`--to: add the time of day, as in ${text}T00:00`);
  const extended = text.toUpperCase().replace(BASIC, '$1-$2-$3T$4:$5:$6');
  const [, day = '', time = '', zone = ''] = ISO.exec(extended) ?? [];
  const offset = zone.replace(/^([+-]\d\d)$/, '$1:00');
  const clock = `${day}T${time.replace(',', '.')}`;
  const timeMs = Date.parse(`${clock}${offset}`);
  // Reject dates such as 30 February, which `Date` rolls over into March.
  if (timeMs >= 0 && new Date(day).toISOString().startsWith(day)) {
    // A timestamp without a time zone is local time, as in ISO 8601.
    if (zone === '') expectUnique(clock);
    return { timeMs };
  }
  throw new UsageError(
    `--to: "${text}" is neither a revision nor a time`,
    'write a revision like 42, a time ago like 10m or 2h, or a time like 2026-03-01T14:05:00Z',
  );
}

/** Refuses a local time that a change of the zone's offset skips or repeats. `Date` would guess. */
function expectUnique(clock: string): void {
  const asUtcMs = Date.parse(`${clock}Z`);
  const offsets = [...new Set([asUtcMs - DAY_MS, asUtcMs + DAY_MS].map(offsetMsAt))];
  const { length } = offsets.filter((offsetMs) => offsetMsAt(asUtcMs - offsetMs) === offsetMs);
  if (length === 1) return;
  const choices = offsets.map((offsetMs) => {
    const hours = new Date(Math.abs(offsetMs)).toISOString().slice(11, 16);
    return `${clock}${offsetMs < 0 ? '-' : '+'}${hours}`;
  });
  throw new UsageError(
    `--to: the local time ${clock} ${length === 0 ? 'is skipped' : 'occurs twice'} when the clocks change: add a zone, as in ${choices.join(' or ')}`,
  );
}

function offsetMsAt(timeMs: number): number {
  return -new Date(timeMs).getTimezoneOffset() * MINUTE_MS;
}
