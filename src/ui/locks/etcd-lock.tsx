/**
 * A lock or election of the etcd port. It is only a convention: each client puts the key
 * `NAME/LEASE` with its lease, and the oldest key below `NAME/` holds the lock.
 */
import { computed } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { Item } from '../../client/item.ts';
import type { LeaseJson } from '../../client/routes/leases.ts';
import { texts } from '../app/language.ts';
import { may } from '../kit/access.ts';
import { client } from '../kit/connection.ts';
import { live } from '../kit/live.ts';
import { useReading } from '../kit/reading.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import { READ_CLUSTER } from '../kit/screen.tsx';
import { linkToKey } from '../keys/key-links.tsx';
import { keyText } from '../keys/key-name.ts';
import { previewOf } from '../keys/value-text.ts';
import { Holder } from './holder.tsx';

const TEXT = texts(
  {
    title: 'Lock on the etcd port',
    free: 'Nobody holds this lock.',
    holds: 'holds',
    waits: 'waits',
    more: (count: number) => `And ${count} more.`,
  },
  {
    title: 'etcd 端口的锁',
    free: '该锁未被持有。',
    holds: '持有',
    waits: '等待',
    more: (count: number) => `另有 ${count} 个等待者。`,
  },
);

const SHOWN_CLIENTS = 20;
const EVERY_MS = 2_000;
const HEX = 16;

/** False if this replica has no etcd port, which only a token that may read the cluster can tell. */
export const mayHaveEtcdLocks = computed(
  () => !may(READ_CLUSTER) || live.value.status?.etcdUrl !== undefined,
);

/** The names of the etcd locks that this lease holds or waits for. */
export function etcdLocksOf({ id, keys }: LeaseJson): readonly string[] {
  if (!mayHaveEtcdLocks.value) return [];
  const end = `/${BigInt(id).toString(HEX)}`;
  return keys.flatMap((key) =>
    typeof key === 'string' && key.endsWith(end) ? [key.slice(0, -end.length)] : [],
  );
}

export function EtcdLock({ name }: { readonly name: string }): JSX.Element {
  const text = TEXT.value;
  const queue = { prefix: `${name}/`, order: 'createRevision' } as const;
  const page = useReading(
    name,
    (signal) => client.kv.range(queue, { limit: SHOWN_CLIENTS, withCount: true, signal }),
    EVERY_MS,
  );
  const heading = useRef<HTMLHeadingElement>(null);
  // The link that opened this lock may be far down the page.
  useEffect(() => heading.current?.focus(), []);
  const { count = 0, items = [] } = page.value ?? {};
  return (
    <section aria-labelledby="locks-etcd">
      <h2 id="locks-etcd" ref={heading} tabIndex={-1}>
        {text.title}
      </h2>
      <div class="card locks-lock">
        <h3 class="mono">{keyText(name)}</h3>
        <ReadingState of={page} />
        {page.value?.count === 0 && <p>{text.free}</p>}
        <ol class="locks-queue">
          {items
            .map((json) => new Item({ ...json }))
            .map(({ bytes, key, lease }, at) => (
              <li key={linkToKey(key)}>
                <span class={at === 0 ? 'badge good' : 'badge info'}>
                  {at === 0 ? text.holds : text.waits}
                </span>{' '}
                {lease === undefined ? (
                  <a class="mono" href={linkToKey(key)}>
                    {keyText(key)}
                  </a>
                ) : (
                  <Holder lease={lease} value={previewOf(bytes)} />
                )}
              </li>
            ))}
        </ol>
        {count > items.length && <p>{text.more(count - items.length)}</p>}
      </div>
    </section>
  );
}
