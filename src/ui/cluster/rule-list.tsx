/** What a token may do, in words. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import type { Part, Rule } from './rules.ts';

const TEXT = texts(
  {
    nothing: 'nothing',
    read: 'read',
    write: 'read and change',
    rule: (allow: string, part: string) => `${allow} ${part}`,
    all: {
      keys: 'all keys',
      locks: 'all locks',
      leases: 'all leases',
      cluster: 'the cluster',
      access: 'tokens',
    } satisfies Record<Part, string>,
    range: 'the keys',
    under: { keys: 'keys that begin with', locks: 'locks that begin with' },
  },
  {
    nothing: '无任何权限',
    read: '读取',
    write: '读取和修改',
    rule: (allow: string, part: string) => `${allow}${part}`,
    all: {
      keys: '所有键',
      locks: '所有锁',
      leases: '所有租约',
      cluster: '集群',
      access: '令牌',
    },
    range: '以下范围内的键：',
    under: { keys: '具有此前缀的键：', locks: '具有此前缀的锁：' },
  },
);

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
                <code>{range ?? (isBinary ? `base64:${prefix}` : prefix)}</code>
              </>
            )}
          </li>
        );
      })}
    </ul>
  );
}
