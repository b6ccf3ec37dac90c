/** A paginated list of the held locks, with their holders and waiters. */
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { durationMs } from '../../client/duration.ts';
import type { ListedLock } from '../../client/routes/leases.ts';
import { texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { durationText } from '../kit/clock.ts';
import { client } from '../kit/connection.ts';
import { CursorPages, FIRST_PAGE } from '../kit/cursor-pages.tsx';
import { useReading } from '../kit/reading.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import { keyText } from '../keys/key-name.ts';
import { Holder } from './holder.tsx';

const TEXT = texts(
  {
    none: 'No lock is held.',
    noMatch: (prefix: string) => `No lock that begins with “${prefix}” is held.`,
    lock: 'Lock',
    holder: 'Holder',
    waiters: 'Waiters',
    waiting: (count: number) => `${count} waiting`,
    nobody: 'none',
    fence: 'Fence',
    remaining: 'Time left',
  },
  {
    none: '当前没有被持有的锁。',
    noMatch: (prefix: string) => `当前没有以“${prefix}”开头且被持有的锁。`,
    lock: '锁',
    holder: '持有者',
    waiters: '等待者',
    waiting: (count: number) => `${count} 个在等待`,
    nobody: '无',
    fence: 'Fence 编号',
    remaining: '剩余时间',
  },
);

const COLUMNS = ['lock', 'holder', 'waiters', 'fence', 'remaining'] as const;
const PAGE_LOCKS = 25;
const EVERY_MS = 2_000;

export function LockList({ prefix }: { readonly prefix: string }): JSX.Element {
  const text = TEXT.value;
  // A cursor is valid only for the prefix that it came with.
  const cursors = useMemo(() => signal(FIRST_PAGE), [prefix]);
  const cursor = cursors.value.at(-1);
  // Poll only the first page: a cursor pins its page to one revision.
  const page = useReading(
    `${prefix} ${cursor}`,
    (ending) =>
      client.locks.list({ prefix: prefix || undefined, limit: PAGE_LOCKS, cursor, signal: ending }),
    cursor === undefined ? EVERY_MS : undefined,
  );
  const locks = page.value?.items;
  return (
    <>
      <ReadingState of={page} />
      {locks?.length === 0 && (
        <p class="empty">{prefix === '' ? text.none : text.noMatch(prefix)}</p>
      )}
      {locks !== undefined && locks.length > 0 && (
        <table class="stacks locks-list">
          <thead>
            <tr>
              {COLUMNS.map((name) => (
                <th key={name} scope="col">
                  {text[name]}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {locks.map((lock) => (
              <Row key={lock.name} lock={lock} />
            ))}
          </tbody>
        </table>
      )}
      <CursorPages cursors={cursors} next={page.value?.next} />
    </>
  );
}

function Row({ lock }: { readonly lock: ListedLock }): JSX.Element {
  const text = TEXT.value;
  const { fence, holder, lease, name, remaining, waiters = 0 } = lock;
  return (
    <tr>
      <th scope="row">
        <a class="mono" href={linkTo(['locks'], { lock: name })}>
          {keyText(name)}
        </a>
      </th>
      <td data-label={text.holder}>
        <Holder author={lock.author} process={lock.process} lease={lease} value={holder} />
      </td>
      <td data-label={text.waiters}>
        <div>
          {waiters === 0 ? text.nobody : <span class="badge info">{text.waiting(waiters)}</span>}
        </div>
      </td>
      <td data-label={text.fence}>{fence}</td>
      <td data-label={text.remaining}>{durationText(durationMs(remaining))}</td>
    </tr>
  );
}
