/** A dialog that explains and confirms setting, changing or deleting a quota. */
import { type Signal, useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import type { Key } from '../../client/names.ts';
import type { Call } from '../../client/routes/call.ts';
import {
  type Quota,
  type QuotaChanged,
  type QuotaLimits,
  QUOTAS,
} from '../../client/routes/quotas.ts';
import {
  DECIMAL_UNITS,
  parseCount,
  parseLimit,
  parseSize,
  SIZE_UNITS,
  unitIn,
} from '../app/amounts.ts';
import { Dialog } from '../app/dialog.tsx';
import { Field } from '../app/field.tsx';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { may } from '../kit/access.ts';
import { useAction } from '../kit/action.ts';
import { ChangeForm } from '../kit/change-form.tsx';
import { AuditNoteField, Conflict, useCheckedChange } from '../kit/checked-change.tsx';
import { client } from '../kit/connection.ts';
import { countText } from '../kit/figures.tsx';
import { useReading } from '../kit/reading.ts';
import { StraySpace } from '../kit/stray-space.tsx';
import { byteString } from '../keys/key-name.ts';
import { sizeText } from '../../runtime/size-text.ts';
import { prefixOf, quotaName, quotaOn } from './quota-name.ts';
import { isAbove, sizeFields } from './usage.ts';

const TEXT = texts(
  {
    title: {
      create: () => 'Set a quota',
      edit: (name: string) => `Change the quota on ${name}`,
      delete: (name: string) => `Delete the quota on ${name}`,
    },
    button: { create: 'Set the quota', edit: 'Save the limits', delete: 'Delete the quota' },
    effect: {
      create: 'The cluster first counts the keys that exist. Other writes wait meanwhile.',
      edit: 'The new limits apply at once.',
      delete: 'Its keys stay, and so do the quotas on other prefixes.',
    },
    all: 'For the whole store',
    prefix: 'Prefix',
    prefixHint: 'For example shop/. Without the slash, it also covers shopping/.',
    wildcard: '* is not a wildcard, so this quota counts only keys that contain it.',
    exists: (name: string) => `There is a quota on ${name} already.`,
    changed: 'Somebody has changed this quota in the meantime. Now it has:',
    created: 'This quota exists already. It has:',
    gone: 'Somebody has deleted this quota in the meantime.',
    again: 'To create it again with these limits, press “Set the quota”.',
    none: 'no limit',
    keys: 'Limit on keys',
    bytes: 'Limit on size',
    unit: 'Unit',
    limitHint: 'Leave it empty for no limit.',
    badKeys: 'Enter a whole number such as 10,000, or nothing. A comma only groups thousands.',
    badBytes:
      'Enter a size such as 1,000, 1.5 MiB or 100 MB, or nothing. A comma only groups thousands, and at most two digits follow a point.',
    unlimited: 'Without a limit, the quota only measures the usage.',
    below: 'More than this is in use. No key is deleted, but writes that add to it are refused.',
  },
  {
    title: {
      create: () => '新建配额',
      edit: (name) => `修改${name}的配额`,
      delete: (name) => `删除${name}的配额`,
    },
    button: { create: '创建配额', edit: '保存上限', delete: '确认删除' },
    effect: {
      create: '集群会先统计已有的键，其他写入需等待统计完成。',
      edit: '新的上限立即生效。',
      delete: '已有的键和其他前缀的配额均不受影响。',
    },
    all: '作用于整个存储',
    prefix: '前缀',
    prefixHint: '例如 shop/。如果不带斜杠，shopping/ 也会计入。',
    wildcard: '* 不是通配符，此配额只统计含有该字符的键。',
    exists: (name) => `${name}已有配额。`,
    changed: '该配额刚被其他人修改，当前上限如下：',
    created: '该配额已存在，当前上限如下：',
    gone: '该配额刚被其他人删除。',
    again: '如需按所填上限重新创建，请点击“创建配额”。',
    none: '不限',
    keys: '键数量上限',
    bytes: '数据量上限',
    unit: '单位',
    limitHint: '留空表示不限。',
    badKeys: '请输入整数（例如 10,000），或留空。逗号只能用作千位分隔符。',
    badBytes:
      '请输入数据量（例如 1,000、1.5 MiB 或 100 MB），或留空。逗号只能用作千位分隔符，小数最多两位。',
    unlimited: '未设置上限时，该配额仅统计用量。',
    below: '当前用量已超过该上限。已有的键不会被删除，但增加用量的写入将被拒绝。',
  },
);

export type QuotaChange =
  | { readonly type: 'create'; readonly quota?: undefined }
  | { readonly type: 'edit' | 'delete'; readonly quota: Quota };

interface QuotaDialogProps {
  readonly change: QuotaChange;
  readonly quotas: readonly Quota[];
  readonly onDone: (type: QuotaChange['type'], prefix: Key) => void;
  readonly onClose: () => void;
}

export function QuotaDialog({ change, onClose, onDone, quotas }: QuotaDialogProps): JSX.Element {
  const { quota } = change;
  const text = TEXT.value;
  const action = useAction();
  const typed = useSignal('');
  const isAll = useSignal(false);
  const size = sizeFields(quota?.maxBytes ?? null);
  const keys = useSignal(`${quota?.maxKeys ?? ''}`);
  const bytes = useSignal(size.text);
  const unit = useSignal(size.unit);
  const prefix = quota === undefined ? (isAll.value ? '' : typed.value) : prefixOf(quota);
  const isNamed = quota !== undefined || isAll.value || typed.value !== '';
  const limitsTyped = (): { readonly [Name in keyof QuotaLimits]: number | null | undefined } => ({
    maxKeys: parseLimit(keys.value, parseCount),
    maxBytes: parseLimit(bytes.value, (amount) => parseSize(amount, unit.value)),
  });
  const checked = useCheckedChange({
    name: byteString(prefix),
    listed: quota,
    read: async () => quotaOn((await client.quotas.list()).quotas, prefix),
    onChanged: (now, before) => {
      const own = limitsTyped();
      if (own.maxKeys === (before?.maxKeys ?? null)) keys.value = `${now.maxKeys ?? ''}`;
      if (own.maxBytes === (before?.maxBytes ?? null))
        ({ text: bytes.value, unit: unit.value } = sizeFields(now.maxBytes));
    },
  });
  const { conflicts, note, options, seen } = checked;
  // After a conflict, a new quota may have become an edit, or the other way round.
  const type = change.type === 'delete' ? 'delete' : seen === undefined ? 'create' : 'edit';
  const isOver = type === 'delete' && seen === undefined;
  const present = isNamed ? quotaOn(quotas, prefix) : undefined;
  const isTaken = type === 'create' && present !== undefined && !action.isBusy;
  const { maxBytes, maxKeys } = limitsTyped();
  const isComplete = isNamed && maxKeys !== undefined && maxBytes !== undefined;
  const counted = useKeyCount(
    isNamed && present === undefined && typeof maxKeys === 'number' ? prefix : undefined,
  );
  const usage = present ?? { keys: counted, bytes: 0 };
  const isBelow = type !== 'delete' && isComplete && isAbove({ ...usage, maxKeys, maxBytes });
  const limits = isComplete ? touched({ maxKeys, maxBytes }, seen) : undefined;
  const request =
    type === 'delete'
      ? seen && QUOTAS.delete(prefix, options)
      : limits && QUOTAS.set(prefix, limits, options);
  const gone = isOver ? text.gone : `${text.gone} ${text.again}`;
  const what = seen === undefined ? gone : quota === undefined ? text.created : text.changed;

  async function submit(call: Call<QuotaChanged>): Promise<void> {
    const result = await checked.send(call);
    if (result !== undefined) onDone(type, prefixOf(result));
  }

  return (
    <Dialog
      title={text.title[change.type](quotaName(prefix))}
      isWide={type !== 'delete'}
      onClose={onClose}
    >
      <ChangeForm
        request={request}
        isUnchanged={type === 'edit' && isComplete && limits === undefined}
        action={action}
        button={isOver ? undefined : text.button[type]}
        isDangerous={type === 'delete' || isBelow}
        onSubmit={submit}
        onCancel={onClose}
      >
        {change.type === 'create' && <PrefixFields typed={typed} isAll={isAll} />}
        {isTaken && conflicts === 0 && (
          <Notice tone="warn">{text.exists(quotaName(prefix))}</Notice>
        )}
        {type !== 'delete' && (
          <>
            <div class="fields">
              <LimitField
                label={text.keys}
                typed={keys}
                problem={maxKeys === undefined ? text.badKeys : undefined}
              />
              <LimitField
                label={text.bytes}
                typed={bytes}
                problem={maxBytes === undefined ? text.badBytes : undefined}
              />
              <UnitField unit={unit} typed={unitIn(bytes.value)} />
            </div>
            {maxKeys === null && maxBytes === null && <p>{text.unlimited}</p>}
          </>
        )}
        {isBelow && <Notice tone="warn">{text.below}</Notice>}
        <p>{text.effect[type]}</p>
        <AuditNoteField note={note} />
        <Conflict of={checked} what={what} facts={seen && limitFacts(seen)} />
      </ChangeForm>
    </Dialog>
  );
}

/** The limits that the user has changed, or `undefined` if none. A new quota gets both. */
function touched(limits: QuotaLimits, before?: Quota): Partial<QuotaLimits> | undefined {
  if (before === undefined) return limits;
  const { maxBytes, maxKeys } = limits;
  if (maxKeys === before.maxKeys) return maxBytes === before.maxBytes ? undefined : { maxBytes };
  return maxBytes === before.maxBytes ? { maxKeys } : limits;
}

function limitFacts({ maxBytes, maxKeys }: QuotaLimits): readonly (readonly [string, string])[] {
  const text = TEXT.value;
  return [
    [text.keys, maxKeys === null ? text.none : countText(maxKeys)],
    [text.bytes, maxBytes === null ? text.none : sizeText(maxBytes)],
  ];
}

/**
 * The keys that a new quota would count, or 0 while that is unknown. Their size is known only to a
 * quota, so the screen warns of that once the quota is set.
 */
function useKeyCount(prefix: Key | undefined): number {
  const isKnown = prefix !== undefined && may({ allow: 'read', part: 'keys', name: prefix });
  const subject = isKnown ? `of ${byteString(prefix)}` : 'none';
  const { value } = useReading(subject, async (signal) => ({
    subject,
    count: isKnown ? (await client.kv.count({ prefix }, { signal })).count : 0,
  }));
  return value?.subject === subject ? value.count : 0;
}

interface PrefixFieldsProps {
  readonly typed: Signal<string>;
  readonly isAll: Signal<boolean>;
}

/** The whole store takes a checkbox, so that a forgotten prefix does not limit every team. */
function PrefixFields({ isAll, typed }: PrefixFieldsProps): JSX.Element {
  const text = TEXT.value;
  return (
    <>
      <p>
        <label>
          <input
            type="checkbox"
            checked={isAll.value}
            onChange={() => (isAll.value = !isAll.value)}
          />
          {text.all}
        </label>
      </p>
      {!isAll.value && (
        <Field
          label={text.prefix}
          hint={text.prefixHint}
          isRequired
          isFirst
          value={typed.value}
          onInput={(value) => (typed.value = value)}
        />
      )}
      {!isAll.value && typed.value.includes('*') && <Notice tone="warn">{text.wildcard}</Notice>}
      {!isAll.value && (
        <StraySpace of="prefix" typed={typed.value} onTrim={(trimmed) => (typed.value = trimmed)} />
      )}
    </>
  );
}

interface LimitFieldProps {
  readonly label: string;
  readonly typed: Signal<string>;
  readonly problem: string | undefined;
}

function LimitField({ label, problem, typed }: LimitFieldProps): JSX.Element {
  return (
    <Field
      label={label}
      hint={TEXT.value.limitHint}
      problem={problem}
      isFirst
      value={typed.value}
      onInput={(value) => (typed.value = value)}
    />
  );
}

interface UnitFieldProps {
  readonly unit: Signal<number>;
  /** The unit that was typed after the number, which takes the place of the chosen one. */
  readonly typed: number | undefined;
}

function UnitField({ typed, unit }: UnitFieldProps): JSX.Element {
  const decimal = Object.entries(DECIMAL_UNITS).filter(([, bytes]) => bytes === typed);
  return (
    <div class="field">
      <label for="quota-unit">{TEXT.value.unit}</label>
      <select
        id="quota-unit"
        value={typed ?? unit.value}
        disabled={typed !== undefined}
        onChange={({ currentTarget }) => (unit.value = Number(currentTarget.value))}
      >
        {[...Object.entries(SIZE_UNITS), ...decimal].map(([name, bytes]) => (
          <option key={name} value={bytes}>
            {name}
          </option>
        ))}
      </select>
    </div>
  );
}
