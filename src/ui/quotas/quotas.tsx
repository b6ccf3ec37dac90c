/** The `#/quotas` screen, which shows the usage of quotas, and manages them. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useId } from 'preact/hooks';
import type { Key } from '../../client/names.ts';
import type { Quota } from '../../client/routes/quotas.ts';
import { Field } from '../app/field.tsx';
import { texts } from '../app/language.ts';
import { Outcome } from '../app/outcome.tsx';
import { may } from '../kit/access.ts';
import { client } from '../kit/connection.ts';
import { countText } from '../kit/figures.tsx';
import { useReading } from '../kit/reading.ts';
import { ReadingState } from '../kit/reading-state.tsx';
import { READ_ACCESS, READ_CLUSTER, Screen, WRITE_ACCESS } from '../kit/screen.tsx';
import { StraySpace } from '../kit/stray-space.tsx';
import { sizeText } from '../../runtime/size-text.ts';
import { linkToPrefix } from '../keys/key-links.tsx';
import { byteString, keyText } from '../keys/key-name.ts';
import { type QuotaChange, QuotaDialog } from './quota-dialog.tsx';
import { prefixOf, quotaName, quotaOn } from './quota-name.ts';
import { isAbove, needsAttention, WARNING_PERCENT } from './usage.ts';
import { UsageBar } from './usage-bar.tsx';

const TEXT = texts(
  {
    title: 'Quotas',
    about: `A write that would exceed a quota is refused. Deletes always pass. The size counts keys and values, but no history. The mark is at ${WARNING_PERCENT}%, where the cluster warns.`,
    readOnly: 'To change a quota, use a token that may read and change tokens and quotas.',
    none: 'There are no quotas to show.',
    more: (count: string) => `Not shown: ${count} more. Search to narrow the list.`,
    search: 'Prefix contains',
    all: 'The whole store',
    prefix: 'Prefix',
    keys: 'Keys',
    bytes: 'Size',
    actions: 'Actions',
    create: 'New quota',
    edit: 'Edit',
    delete: 'Delete',
    above: 'Its usage is above the limit, so writes that add to it are refused.',
    done: {
      create: (name: string) => `The quota on ${name} was set.`,
      edit: (name: string) => `The quota on ${name} was changed.`,
      delete: (name: string) => `The quota on ${name} was deleted.`,
    },
  },
  {
    title: '配额',
    about: `超出配额的写入会被拒绝，删除不受限制。数据量按键和值的大小计算，不含历史版本。用量达到 ${WARNING_PERCENT}%（刻度线）时，集群会发出警告。`,
    readOnly: '如需修改配额，请换用具有“读写：令牌和配额”权限的令牌。',
    none: '没有可显示的配额。',
    more: (count) => `另有 ${count} 项未显示，可通过搜索缩小范围。`,
    search: '前缀包含',
    all: '整个存储',
    prefix: '前缀',
    keys: '键数量',
    bytes: '数据量',
    actions: '操作',
    create: '新建配额',
    edit: '编辑',
    delete: '删除',
    above: '当前用量已超过上限，增加用量的写入将被拒绝。',
    done: {
      create: (name) => `已为${name}设置配额。`,
      edit: (name) => `已更新${name}的配额。`,
      delete: (name) => `已删除${name}的配额。`,
    },
  },
);

const EVERY_MS = 2_000;
const SHOWN_QUOTAS = 200;
const COLUMNS = ['prefix', 'keys', 'bytes'] as const;
const ACTIONS = ['edit', 'delete'] as const;

/** `undefined` if the user may not change quotas. */
type OnChange = ((change: QuotaChange) => void) | undefined;

interface Done {
  readonly type: QuotaChange['type'];
  readonly prefix: Key;
}

export function Quotas(): JSX.Element {
  return (
    <Screen
      title={TEXT.value.title}
      needs={[{ allow: 'read', part: 'keys' }, READ_CLUSTER, READ_ACCESS]}
    >
      <QuotaList />
    </Screen>
  );
}

function QuotaList(): JSX.Element {
  const text = TEXT.value;
  const list = useReading('quotas', (signal) => client.quotas.list({ signal }), EVERY_MS);
  const search = useSignal('');
  const open = useSignal<QuotaChange>();
  const done = useSignal<Done>();
  const { quotas = [] } = list.value ?? {};
  const found = quotas.filter((quota) => keyText(prefixOf(quota)).includes(search.value));
  const saved = done.value?.type === 'create' ? quotaOn(quotas, done.value.prefix) : undefined;
  const isExceeded = saved !== undefined && isAbove(saved);
  const change = open.value;
  const ask: OnChange = may(WRITE_ACCESS) ? (wanted) => (open.value = wanted) : undefined;
  const close = (): void => {
    // A late response must not close a dialog that was opened since.
    if (open.value === change) open.value = undefined;
    list.again();
  };
  return (
    <>
      {done.value !== undefined && (
        <Outcome key={done.value} tone={isExceeded ? 'warn' : 'good'}>
          {text.done[done.value.type](quotaName(done.value.prefix))}
          {isExceeded && ` ${text.above}`}
        </Outcome>
      )}
      <p>{text.about}</p>
      {ask === undefined && <p class="dim">{text.readOnly}</p>}
      <div class="row toolbar">
        <Field
          label={text.search}
          type="search"
          value={search.value}
          onInput={(value) => (search.value = value)}
        />
        {ask !== undefined && list.value !== undefined && (
          <button type="button" class="primary" onClick={() => ask({ type: 'create' })}>
            {text.create}
          </button>
        )}
      </div>
      <StraySpace typed={search.value} onTrim={(trimmed) => (search.value = trimmed)} />
      <ReadingState of={list} />
      {list.value !== undefined && <QuotaTable quotas={found} onChange={ask} />}
      {found.length > SHOWN_QUOTAS && <p>{text.more(countText(found.length - SHOWN_QUOTAS))}</p>}
      {change !== undefined && (
        <QuotaDialog
          change={change}
          quotas={quotas}
          onClose={close}
          onDone={(type, prefix) => {
            close();
            done.value = { type, prefix };
          }}
        />
      )}
    </>
  );
}

interface QuotaTableProps {
  readonly quotas: readonly Quota[];
  readonly onChange: OnChange;
}

function QuotaTable({ onChange, quotas }: QuotaTableProps): JSX.Element {
  const text = TEXT.value;
  if (quotas.length === 0) return <p class="empty">{text.none}</p>;
  const sorted = quotas.toSorted((a, b) => Number(needsAttention(b)) - Number(needsAttention(a)));
  return (
    <table class="stacks quotas-list">
      <thead>
        <tr>
          {COLUMNS.map((name) => (
            <th key={name} scope="col">
              {text[name]}
            </th>
          ))}
          {onChange !== undefined && (
            <th scope="col" class="number">
              {text.actions}
            </th>
          )}
        </tr>
      </thead>
      <tbody>
        {sorted.slice(0, SHOWN_QUOTAS).map((quota) => (
          <QuotaRow key={byteString(prefixOf(quota))} quota={quota} onChange={onChange} />
        ))}
      </tbody>
    </table>
  );
}

function QuotaRow(props: { readonly quota: Quota; readonly onChange: OnChange }): JSX.Element {
  const { onChange, quota } = props;
  const text = TEXT.value;
  const id = useId();
  const prefix = prefixOf(quota);
  return (
    <tr>
      <th scope="row" id={id}>
        <a href={linkToPrefix(prefix)} class={prefix === '' ? undefined : 'mono'}>
          {keyText(prefix) || text.all}
        </a>
      </th>
      <td data-label={text.keys}>
        <UsageBar used={quota.keys} max={quota.maxKeys} textOf={countText} />
      </td>
      <td data-label={text.bytes}>
        <UsageBar used={quota.bytes} max={quota.maxBytes} textOf={sizeText} />
      </td>
      {onChange !== undefined && (
        <td>
          <div class="row row-actions">
            {ACTIONS.map((type) => (
              <button
                key={type}
                type="button"
                class="small"
                aria-describedby={id}
                onClick={() => onChange({ type, quota })}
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
