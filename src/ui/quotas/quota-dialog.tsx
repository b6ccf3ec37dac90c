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
import { useAction } from '../kit/action.ts';
import { ChangeForm } from '../kit/change-form.tsx';
import { send } from '../kit/connection.ts';
import { prefixOf, quotaName } from './quota-name.ts';
import { sizeFields } from './usage.ts';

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
    exists: (name: string) => `There is a quota on ${name} already. Edit it in the list.`,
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
    exists: (name) => `${name}已有配额，请在列表中编辑。`,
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
  /** The quotas that exist. A new one must not replace their limits unseen. */
  readonly quotas: readonly Quota[];
  readonly onDone: (prefix: Key) => void;
  readonly onClose: () => void;
}

export function QuotaDialog({ change, onClose, onDone, quotas }: QuotaDialogProps): JSX.Element {
  const { quota, type } = change;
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
  const isTaken =
    type === 'create' && isNamed && !action.isBusy && quotas.some((one) => one.prefix === prefix);
  const maxKeys = parseLimit(keys.value, parseCount);
  const maxBytes = parseLimit(bytes.value, (amount) => parseSize(amount, unit.value));
  const isBelow =
    type === 'edit' && (quota.keys > (maxKeys ?? Infinity) || quota.bytes > (maxBytes ?? Infinity));

  const isComplete = isNamed && !isTaken && maxKeys !== undefined && maxBytes !== undefined;
  const limits = isComplete ? touched({ maxKeys, maxBytes }, quota) : undefined;
  const request = type === 'delete' ? QUOTAS.delete(prefix) : limits && QUOTAS.set(prefix, limits);

  async function submit(call: Call<QuotaChanged>): Promise<void> {
    onDone(prefixOf(await send(call)));
  }

  return (
    <Dialog
      title={text.title[type](quotaName(prefix))}
      isWide={type !== 'delete'}
      onClose={onClose}
    >
      <ChangeForm
        request={request}
        action={action}
        button={text.button[type]}
        isDangerous={type === 'delete' || isBelow}
        onSubmit={submit}
        onCancel={onClose}
      >
        {type === 'create' && <PrefixFields typed={typed} isAll={isAll} />}
        {isTaken && <Notice tone="bad">{text.exists(quotaName(prefix))}</Notice>}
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
      </ChangeForm>
    </Dialog>
  );
}

/** An untouched limit is left out, because somebody else may have changed it meanwhile. */
function touched({ maxBytes, maxKeys }: QuotaLimits, before?: Quota): Partial<QuotaLimits> {
  const keepsKeys = maxKeys === (before?.maxKeys ?? null);
  const keepsBytes = maxBytes === (before?.maxBytes ?? null);
  if (keepsKeys === keepsBytes) return { maxKeys, maxBytes };
  return keepsKeys ? { maxBytes } : { maxKeys };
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
