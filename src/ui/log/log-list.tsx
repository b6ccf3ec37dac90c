/** Tails the Paxos log, or shows the page that ends at a given slot: `#/log?to=120`. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { client } from '../kit/connection.ts';
import { Failure } from '../kit/failure.tsx';
import { live } from '../kit/live.ts';
import { type LogSlot, missingRange, type SlotRange, withNews } from './log-slot.ts';
import { LogTable } from './log-table.tsx';

const TEXT = texts(
  {
    pages: 'Pages of the log',
    newest: 'Follow the newest',
    following: 'New slots appear by themselves.',
    pause: 'Pause',
    older: 'Older',
    newer: 'Newer',
    empty: 'The log has nothing here.',
    removed: (floor: number) => `Slots up to ${floor} are no longer kept.`,
  },
  {
    pages: '日志分页',
    newest: '跟踪最新日志',
    following: '正在实时刷新。',
    pause: '暂停',
    older: '更早',
    newer: '更晚',
    empty: '暂无日志。',
    removed: (floor: number) => `槽位 ${floor} 及之前的日志已清理。`,
  },
);

const SHOWN = 20;

/** `to` is the last slot to show; `undefined` follows the newest. */
export function LogList({ to }: { readonly to: number | undefined }): JSX.Element {
  const { failure, slots } = useSlots(to);
  const text = TEXT.value;
  const { status } = live.value;
  const floor = status?.floor ?? 0;
  const newest = status?.chosenUpTo ?? 0;
  const last = Math.min(to ?? newest, newest);
  return (
    <>
      {failure !== undefined && <Failure error={failure} />}
      <nav class="row log-pages" aria-label={text.pages}>
        {to === undefined ? (
          <>
            <span class="dim">{text.following}</span>
            <a class="button small" href={linkTo(['log'], { to: `${last}` })}>
              {text.pause}
            </a>
          </>
        ) : (
          <>
            <a class="button small" href={linkTo(['log'])}>
              {text.newest}
            </a>
            {to < newest && (
              <a class="button small" href={linkTo(['log'], { to: `${to + SHOWN}` })}>
                {text.newer}
              </a>
            )}
          </>
        )}
        {last - SHOWN > floor && (
          <a class="button small" href={linkTo(['log'], { to: `${last - SHOWN}` })}>
            {text.older}
          </a>
        )}
      </nav>
      {status !== undefined && last <= floor && <p class="empty">{text.empty}</p>}
      {slots.length > 0 && <LogTable slots={slots} />}
      {last - SHOWN <= floor && floor > 0 && <p class="dim">{text.removed(floor)}</p>}
    </>
  );
}

interface Shown {
  readonly slots: readonly LogSlot[];
  readonly failure: unknown;
}

/** Refetches on every status update, but only the slots that may have changed. */
function useSlots(to: number | undefined): Shown {
  const shown = useSignal<Shown>({ slots: [], failure: undefined });
  const isReading = useRef(false);
  const { status } = live.value;
  useEffect(() => {
    if (status === undefined || isReading.current) return;
    const last = Math.min(to ?? status.chosenUpTo, status.chosenUpTo);
    const wanted = { from: Math.max(status.floor, last - SHOWN) + 1, to: last };
    const { slots } = shown.peek();
    const missing = missingRange(slots, wanted);
    if (missing === undefined) {
      shown.value = { slots: withNews(slots, [], wanted), failure: undefined };
      return;
    }
    isReading.current = true;
    void read(missing, wanted).finally(() => (isReading.current = false));
  }, [status, to]);

  async function read(missing: SlotRange, wanted: SlotRange): Promise<void> {
    try {
      // The server returns as many slots as fit in one response, oldest first.
      const known = shown.peek().slots;
      const slots = withNews(known, (await client.maintenance.log(missing)).items, wanted);
      shown.value = { slots, failure: undefined };
    } catch (failure) {
      shown.value = { ...shown.peek(), failure };
    }
  }
  return shown.value;
}
