/** A field that filters the list of locks as the user types, and looks up one lock by its name. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { durationMs } from '../../client/duration.ts';
import { Field } from '../app/field.tsx';
import { texts } from '../app/language.ts';
import { linkTo, replaceRoute } from '../app/route.ts';
import { may } from '../kit/access.ts';
import { durationText } from '../kit/clock.ts';
import { client, ifPresent } from '../kit/connection.ts';
import { useReading } from '../kit/reading.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import { StraySpace } from '../kit/stray-space.tsx';
import { keyText } from '../keys/key-name.ts';
import { mayHaveEtcdLocks } from './etcd-lock.tsx';
import { Holder } from './holder.tsx';
import type { LeaseChange } from './lease-change.ts';
import { LockList } from './lock-list.tsx';

const TEXT = texts(
  {
    title: 'Locks',
    name: 'Name of a lock',
    find: 'Look up',
    free: 'free',
    held: 'held',
    fence: 'Fence',
    holder: 'Holder',
    remaining: 'Time left',
    acquire: 'Acquire',
    release: 'Release',
    etcd: 'Locks taken on the etcd port are separate. Open them from the list of leases.',
  },
  {
    title: '锁',
    name: '锁名称',
    find: '查询',
    free: '空闲',
    held: '已占用',
    fence: 'Fence 编号',
    holder: '持有者',
    remaining: '剩余时间',
    acquire: '获取',
    release: '释放',
    etcd: '通过 etcd 端口获取的锁不在此列，请从租约列表中打开。',
  },
);

const EVERY_MS = 1_000;

interface LockProps {
  readonly name: string;
  readonly onChange: (change: LeaseChange) => void;
}

export function LockSearch({ name, onChange }: LockProps): JSX.Element {
  const text = TEXT.value;
  const typed = useSignal(name);
  useLayoutEffect(() => {
    typed.value = name;
  }, [name]);
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    location.hash = linkTo(['locks'], { lock: typed.value });
  };
  const trim = (trimmed: string): void => {
    if (name === typed.value) replaceRoute(['locks'], { lock: trimmed });
    typed.value = trimmed;
  };
  return (
    <section aria-labelledby="locks-locks">
      <h2 id="locks-locks">{text.title}</h2>
      <form role="search" class="row toolbar" onSubmit={submit}>
        <Field
          type="search"
          label={text.name}
          value={typed.value}
          onInput={(value) => (typed.value = value)}
          isRequired
        />
        <button type="submit">{text.find}</button>
      </form>
      <StraySpace typed={typed.value} onTrim={trim} />
      {name !== '' && <OneLock key={name} name={name} onChange={onChange} />}
      <LockList prefix={typed.value} />
      {mayHaveEtcdLocks.value && <p class="fine">{text.etcd}</p>}
    </section>
  );
}

function OneLock({ name, onChange }: LockProps): JSX.Element {
  const text = TEXT.value;
  const read = async (signal: AbortSignal) => ({
    lock: await ifPresent(client.locks.get(name, { signal })),
  });
  const reading = useReading(
    name,
    read,
    may({ allow: 'read', part: 'locks', name }) ? EVERY_MS : undefined,
  );
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    // Focus the heading, because the link that opened this lock may be far down the page.
    if (document.activeElement instanceof HTMLAnchorElement) heading.current?.focus();
  }, []);
  const lock = reading.value?.lock;
  const isKnown = reading.value !== undefined;
  const change: LeaseChange =
    lock === undefined ? { type: 'acquire', name } : { type: 'release', lock };
  return (
    <div class="card locks-lock">
      <h3 ref={heading} tabIndex={-1} aria-live="polite">
        <span class="mono">{keyText(name)}</span>{' '}
        {isKnown && (
          <span class={lock === undefined ? 'badge good' : 'badge info'}>
            {lock === undefined ? text.free : text.held}
          </span>
        )}
      </h3>
      <ReadingState of={reading} />
      {lock !== undefined && (
        <dl class="facts">
          <dt>{text.holder}</dt>
          <dd>
            <Holder author={lock.author} process={lock.process} lease={lock.lease} />
          </dd>
          <dt>{text.fence}</dt>
          <dd>{lock.fence}</dd>
          <dt>{text.remaining}</dt>
          <dd>{durationText(durationMs(lock.remaining))}</dd>
        </dl>
      )}
      {isKnown && may({ allow: 'write', part: 'locks', name }) && (
        <button type="button" onClick={() => onChange(change)}>
          {text[change.type]}
        </button>
      )}
    </div>
  );
}
