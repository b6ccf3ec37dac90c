/** What ends a key: a lease, a time to live, or nothing. */
import type { Item } from '../../client/item.ts';
import { texts } from '../app/language.ts';
import { durationText, nowMs } from '../kit/clock.ts';

export interface Lifetime {
  readonly lease?: string | undefined;
  /** The `Date.now()` at which a time to live that is already running ends. */
  readonly untilMs?: number | undefined;
  /** A time to live that starts with the write. */
  readonly ttl?: string | undefined;
}

const TEXT = texts(
  {
    lease: (lease: string) => `until lease ${lease} ends`,
    left: (time: string) => `${time} left`,
    ttl: (ttl: string) => `${ttl} from the save`,
    none: 'does not expire',
  },
  {
    lease: (lease: string) => `随租约 ${lease} 结束`,
    left: (time: string) => `剩余 ${time}`,
    ttl: (ttl: string) => `保存后 ${ttl}`,
    none: '永不过期',
  },
);

const MS_PER_S = 1_000;

/** The lifetime of an item that was read at the `Date.now()` of `readAtMs`. */
export function lifetimeOf(item: Item | undefined, readAtMs: number): Lifetime {
  if (item?.lease !== undefined) return { lease: item.lease };
  return item?.ttlMs === undefined ? {} : { untilMs: readAtMs + item.ttlMs };
}

/** What is left until a time, as a request takes it. It is at least a second. */
export function ttlUntil(untilMs: number): string {
  return `${Math.max(1, Math.ceil((untilMs - Date.now()) / MS_PER_S))}s`;
}

export function lifetimeText({ lease, ttl, untilMs }: Lifetime): string {
  const text = TEXT.value;
  if (lease !== undefined) return text.lease(lease);
  if (untilMs !== undefined) return text.left(durationText(Math.max(0, untilMs - nowMs.value)));
  return ttl === undefined ? text.none : text.ttl(ttl);
}
