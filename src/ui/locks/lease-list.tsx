/** Shows a paginated list of leases with their locks and keys, or one lease with all its keys. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { durationMs } from '../../client/duration.ts';
import type { LeaseJson } from '../../client/routes/leases.ts';
import { texts } from '../app/language.ts';
import { linkTo } from '../app/route.ts';
import { may } from '../kit/access.ts';
import { durationText } from '../kit/clock.ts';
import { client, ifPresent } from '../kit/connection.ts';
import { CursorPages, FIRST_PAGE } from '../kit/cursor-pages.tsx';
import { useReading } from '../kit/reading.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import type { Right } from '../kit/rules.ts';
import { linkToKey } from '../keys/key-links.tsx';
import { keyOf, keyText } from '../keys/key-name.ts';
import { etcdLocksOf } from './etcd-lock.tsx';
import type { LeaseChange } from './lease-change.ts';

const TEXT = texts(
  {
    title: 'Leases',
    about:
      'Every lock that is held has a lease. When a lease ends, its keys are deleted and its lock is released.',
    grant: 'New lease',
    all: 'All leases',
    none: 'There are no leases.',
    gone: (id: string) => `Lease ${id} does not exist, or has ended.`,
    lease: 'Lease',
    name: (id: string) => `Lease ${id}`,
    remaining: 'Time left',
    ttl: 'Time to live',
    lock: 'Lock',
    keys: 'Keys',
    more: 'and more',
    actions: 'Actions',
    renew: 'Renew',
    end: 'End',
  },
  {
    title: '租约',
    about: '每把已持有的锁都绑定一个租约。租约失效时，关联的键随之删除，锁也随之释放。',
    grant: '新建租约',
    all: '所有租约',
    none: '暂无租约。',
    gone: (id: string) => `租约 ${id} 不存在或已失效。`,
    lease: '租约',
    name: (id: string) => `租约 ${id}`,
    remaining: '剩余时间',
    ttl: '存活时间',
    lock: '锁',
    keys: '键',
    more: '仅显示部分',
    actions: '操作',
    renew: '续期',
    end: '终止',
  },
);

const WRITE_LEASES: Right = { allow: 'write', part: 'ownLeases' };
const COLUMNS = ['lease', 'remaining', 'ttl', 'lock', 'keys'] as const;
const ACTIONS = ['renew', 'end'] as const;
const PAGE_LEASES = 20;
const KEYS_IN_LIST = 3;
const EVERY_MS = 2_000;

interface LeaseListProps {
  /** The id of the lease to show, or '' to list all leases. */
  readonly id: string;
  readonly onChange: (change: LeaseChange) => void;
}

export function LeaseList({ id, onChange }: LeaseListProps): JSX.Element {
  const text = TEXT.value;
  const cursors = useSignal(FIRST_PAGE);
  const isOne = id !== '';
  const cursor = isOne ? undefined : cursors.value.at(-1);
  // Poll only the first page: a cursor pins its page to one revision.
  const page = useReading(
    `${id} ${cursor}`,
    (signal) => readLeases(id, cursor, signal),
    cursor === undefined ? EVERY_MS : undefined,
  );
  const leases = page.value?.items;
  return (
    <section aria-labelledby="locks-leases">
      <h2 id="locks-leases">{text.title}</h2>
      <p>{text.about}</p>
      <div class="row buttons">
        {may(WRITE_LEASES) && (
          <button type="button" onClick={() => onChange({ type: 'grant' })}>
            {text.grant}
          </button>
        )}
        {isOne && (
          <a class="button" href={linkTo(['locks'])}>
            {text.all}
          </a>
        )}
      </div>
      <ReadingState of={page} />
      {leases?.length === 0 && <p class="empty">{isOne ? text.gone(id) : text.none}</p>}
      {leases !== undefined && leases.length > 0 && (
        <table class="stacks">
          <thead>
            <tr>
              {COLUMNS.map((name) => (
                <th key={name} scope="col">
                  {text[name]}
                </th>
              ))}
              {may(WRITE_LEASES) && (
                <th scope="col" class="number">
                  {text.actions}
                </th>
              )}
            </tr>
          </thead>
          <tbody>
            {leases.map((lease) => (
              <Row key={lease.id} lease={lease} isWhole={lease.id === id} onChange={onChange} />
            ))}
          </tbody>
        </table>
      )}
      {!isOne && <CursorPages cursors={cursors} next={page.value?.next} />}
    </section>
  );
}

async function readLeases(id: string, cursor: string | undefined, signal: AbortSignal) {
  if (id === '') return client.leases.list({ limit: PAGE_LEASES, cursor, signal });
  const lease = await ifPresent(client.leases.get(id, { signal }));
  return { items: lease === undefined ? [] : [lease], next: null };
}

interface RowProps extends Pick<LeaseListProps, 'onChange'> {
  readonly lease: LeaseJson;
  /** If true, shows every key returned for the lease, instead of only the first few. */
  readonly isWhole: boolean;
}

function Row({ isWhole, lease, onChange }: RowProps): JSX.Element {
  const text = TEXT.value;
  const { id, keys, lock, more = false, remaining, ttl } = lease;
  const shown = (isWhole ? keys : keys.slice(0, KEYS_IN_LIST)).map(keyOf);
  const etcdLocks = etcdLocksOf(lease).slice(0, shown.length);
  return (
    <tr>
      <th scope="row" id={`lease-${id}`}>
        <a href={linkTo(['locks'], { lease: id })}>{text.name(id)}</a>
      </th>
      <td data-label={text.remaining}>{durationText(durationMs(remaining))}</td>
      <td data-label={text.ttl}>{durationText(durationMs(ttl))}</td>
      <td data-label={text.lock} class="long">
        {lock === undefined ? (
          <div class="locks-keys">
            {etcdLocks.map((etcd) => (
              <a key={etcd} class="mono" href={linkTo(['locks'], { etcd })}>
                {keyText(etcd)} (etcd)
              </a>
            ))}
            {etcdLocks.length === 0 && '–'}
          </div>
        ) : (
          <a class="mono" href={linkTo(['locks'], { lock })}>
            {keyText(lock)}
          </a>
        )}
      </td>
      <td data-label={text.keys} class="long">
        <div class="locks-keys">
          {shown.map((key) => (
            <a key={linkToKey(key)} class="mono" href={linkToKey(key)}>
              {keyText(key)}
            </a>
          ))}
          {more || shown.length < keys.length ? text.more : keys.length === 0 && '–'}
        </div>
      </td>
      {may(WRITE_LEASES) && (
        <td>
          <div class="row row-actions">
            {lease.foreign !== true &&
              ACTIONS.map((type) => (
                <button
                  key={type}
                  type="button"
                  class="small"
                  aria-describedby={`lease-${id}`}
                  onClick={() => onChange({ type, lease })}
                >
                  {text[type]}
                </button>
              ))}
          </div>
        </td>
      )}
    </tr>
  );
}
