/** Form fields for editing a token's access rules, one row per rule. */
import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { type Part, PARTS, type Rule } from '../kit/rules.ts';
import { StraySpace } from '../kit/stray-space.tsx';

const TEXT = texts(
  {
    title: 'Rights',
    right: (number: number) => `Right ${number}`,
    allow: 'Access',
    read: 'Read',
    write: 'Read and change',
    part: 'To',
    parts: {
      keys: 'keys',
      locks: 'locks',
      ownLeases: 'its own leases',
      leases: 'all leases',
      cluster: 'the cluster',
      access: 'tokens and quotas',
    } satisfies Record<Part, string>,
    prefix: 'Prefix',
    prefix64: 'Prefix in base64url',
    all: 'All of them',
    add: 'Add a right',
    remove: 'Remove',
    wildcard: (prefix: string) =>
      `* is not a wildcard, so “${prefix}” covers only names that contain it. If you mean a pattern, keep only the text before the *.`,
    none: 'Without a right, the token can do nothing.',
    reaches: {
      ownLeases: 'It can create leases, and use only those. This is enough to register a service.',
      leases: 'It can end any lease, which deletes its keys and releases its lock.',
      cluster: 'It can change the members, and take a backup, which contains every key.',
      access: 'It can make a token with every other right.',
    },
  },
  {
    title: '权限',
    right: (number: number) => `第 ${number} 条权限`,
    allow: '级别',
    read: '只读',
    write: '读写',
    part: '对象',
    parts: {
      keys: '键',
      locks: '锁',
      ownLeases: '自己创建的租约',
      leases: '所有租约',
      cluster: '集群',
      access: '令牌和配额',
    },
    prefix: '前缀',
    prefix64: '前缀（base64url）',
    all: '全部',
    add: '添加权限',
    remove: '删除',
    wildcard: (prefix: string) =>
      `* 不是通配符，“${prefix}”只匹配含有该字符的名称。如需按前缀匹配，请只保留 * 之前的部分。`,
    none: '未授予任何权限，该令牌将无法执行任何操作。',
    reaches: {
      ownLeases: '该权限可创建租约，且只能使用这些租约，足以完成服务注册。',
      leases: '该权限可终止任意租约，从而删除关联的键并释放锁。',
      cluster: '该权限可变更成员，也可下载包含所有键的备份。',
      access: '该权限可创建拥有任意权限的令牌。',
    },
  },
);

export interface RuleDraft extends Rule {
  /** An empty prefix stands for everything only once the user has chosen that. */
  readonly needsPrefix?: boolean;
}

export const NEW_RULE: RuleDraft = {
  allow: 'read',
  part: 'keys',
  prefix: '',
  isBinary: false,
  needsPrefix: true,
};

export function RuleFields({ rules }: { readonly rules: Signal<RuleDraft[]> }): JSX.Element {
  const text = TEXT.value;
  const adder = useRef<HTMLButtonElement>(null);
  const prefixed = rules.value.filter(({ part }) => part === 'keys' || part === 'locks');
  const starred = prefixed.find(({ prefix }) => prefix.includes('*'));
  const spaced = prefixed.find(({ prefix }) => prefix !== prefix.trim());
  // A prefix of nothing but spaces must not turn into a right to everything.
  const trim = (prefix: string): void => {
    rules.value = rules.value.map((rule) =>
      rule === spaced ? { ...rule, prefix, needsPrefix: true } : rule,
    );
  };
  const remove = (at: number): void => {
    rules.value = rules.value.toSpliced(at, 1);
    adder.current?.focus();
  };
  return (
    <fieldset>
      <legend>{text.title}</legend>
      {rules.value.map((rule, at) => (
        <RuleRow
          key={at}
          rule={rule}
          label={text.right(at + 1)}
          onChange={(changed) => (rules.value = rules.value.with(at, { ...rule, ...changed }))}
          onRemove={() => remove(at)}
        />
      ))}
      {starred !== undefined && <Notice tone="warn">{text.wildcard(starred.prefix)}</Notice>}
      {spaced !== undefined && <StraySpace of="prefix" typed={spaced.prefix} onTrim={trim} />}
      {rules.value.length === 0 && <p class="dim">{text.none}</p>}
      <button
        ref={adder}
        type="button"
        class="small"
        onClick={() => (rules.value = [...rules.value, NEW_RULE])}
      >
        {text.add}
      </button>
    </fieldset>
  );
}

interface RuleRowProps {
  readonly rule: RuleDraft;
  readonly label: string;
  readonly onChange: (changed: Partial<RuleDraft>) => void;
  readonly onRemove: () => void;
}

function RuleRow({ label, onChange, onRemove, rule }: RuleRowProps): JSX.Element {
  const { allow, isBinary, needsPrefix = false, part, prefix } = rule;
  const text = TEXT.value;
  const hasPrefix = part === 'keys' || part === 'locks';
  return (
    <div class="row tokens-rule" role="group" aria-label={label}>
      <select
        aria-label={text.allow}
        value={allow}
        onChange={({ currentTarget: { value } }) =>
          onChange({ allow: value === 'write' ? 'write' : 'read' })
        }
      >
        <option value="read">{text.read}</option>
        <option value="write">{text.write}</option>
      </select>
      <select
        aria-label={text.part}
        value={part}
        onChange={({ currentTarget: { value } }) =>
          onChange({ part: PARTS.find((one) => one === value) ?? part })
        }
      >
        {PARTS.map((one) => (
          <option key={one} value={one}>
            {text.parts[one]}
          </option>
        ))}
      </select>
      {hasPrefix && isBinary && <span class="dim">base64:</span>}
      {hasPrefix ? (
        <input
          aria-label={isBinary ? text.prefix64 : text.prefix}
          placeholder={text.prefix}
          required={needsPrefix}
          value={prefix}
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          onInput={({ currentTarget: { value } }) => onChange({ prefix: value, needsPrefix: true })}
        />
      ) : (
        <p class="fine">{allow === 'write' && text.reaches[part]}</p>
      )}
      {hasPrefix && (
        <label>
          <input
            type="checkbox"
            checked={prefix === '' && !needsPrefix}
            onChange={({ currentTarget: { checked } }) =>
              onChange({ prefix: '', needsPrefix: !checked })
            }
          />
          {text.all}
        </label>
      )}
      <button type="button" class="small quiet" onClick={onRemove}>
        {text.remove}
      </button>
    </div>
  );
}
