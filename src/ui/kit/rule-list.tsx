/** Lists a token's permissions in plain language. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { keyText } from '../keys/key-name.ts';
import type { Part, Right, Rule } from './rules.ts';

const TEXT = texts(
  {
    nothing: 'nothing',
    read: 'read',
    write: 'read and change',
    rule: (allow: string, part: string) => `${allow} ${part}`,
    all: {
      keys: 'all keys',
      locks: 'all locks',
      ownLeases: 'its own leases',
      leases: 'all leases',
      cluster: 'the cluster',
      access: 'tokens and quotas',
    } satisfies Record<Part, string>,
    these: { keys: 'these keys', locks: 'locks' },
    range: 'the keys',
    under: { keys: 'keys that begin with', locks: 'locks that begin with' },
  },
  {
    nothing: '无任何权限',
    read: '只读',
    write: '读写',
    rule: (allow: string, part: string) => `${allow}：${part}`,
    all: {
      keys: '所有键',
      locks: '所有锁',
      ownLeases: '自己创建的租约',
      leases: '所有租约',
      cluster: '集群',
      access: '令牌和配额',
    },
    these: { keys: '相应的键', locks: '锁' },
    range: '键范围',
    under: { keys: '键前缀', locks: '锁前缀' },
  },
);

export function rightText({ allow, part }: Right): string {
  const text = TEXT.value;
  return text.rule(
    text[allow],
    part === 'keys' || part === 'locks' ? text.these[part] : text.all[part],
  );
}

export function RuleList({ rules }: { readonly rules: readonly Rule[] }): JSX.Element {
  const text = TEXT.value;
  if (rules.length === 0) return <p>{text.nothing}</p>;
  return (
    <ul>
      {rules.map(({ allow, isBinary, part, prefix, range }) => {
        const hasPrefix = prefix !== '' && (part === 'keys' || part === 'locks');
        const what = range === undefined ? text.all[part] : text.range;
        return (
          <li key={`${allow} ${part} ${prefix} ${isBinary} ${range}`}>
            {text.rule(text[allow], hasPrefix ? text.under[part] : what)}
            {(hasPrefix || range !== undefined) && (
              <>
                {' '}
                <code>{range ?? (isBinary ? `base64:${prefix}` : keyText(prefix))}</code>
              </>
            )}
          </li>
        );
      })}
    </ul>
  );
}
