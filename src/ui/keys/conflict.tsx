/** Reports a write conflict, with a diff of what saving again would overwrite. */
import type { JSX } from 'preact';
import type { Item } from '../../client/item.ts';
import { texts } from '../app/language.ts';
import { Outcome } from '../app/outcome.tsx';
import type { Version } from './diff-rows.ts';
import { type Lifetime, lifetimeText } from './lifetime.ts';
import { ValueDiff } from './value-diff.tsx';

const TEXT = texts(
  {
    changed:
      'Nothing was saved: the key has a value that you have not seen. Overwrite it, or cancel to keep it.',
    deleted: 'Nothing was saved: the key was deleted meanwhile. Save again to create it.',
    stored: (revision: number) => `In the store, revision ${revision}`,
    yours: 'Yours',
    ttl: 'Time to live:',
    kept: ' (stays as it is)',
  },
  {
    changed: '保存失败：该键已被他人写入。请对照下方的差异，修改后覆盖，或取消以保留现有的值。',
    deleted: '保存失败：该键已被删除。再次保存会重新创建。',
    stored: (revision: number) => `现有的值（修订号 ${revision}）`,
    yours: '你的值',
    ttl: '存活时间：',
    kept: '，保存后不变',
  },
);

interface ConflictProps {
  readonly stored: Item | undefined;
  readonly yours: Version | undefined;
  readonly lifetimes: readonly [stored: Lifetime, yours: Lifetime];
}

export function Conflict({ lifetimes, stored, yours }: ConflictProps): JSX.Element {
  const text = TEXT.value;
  if (stored === undefined) return <Outcome tone="warn">{text.deleted}</Outcome>;
  const [before, after] = lifetimes.map(lifetimeText);
  return (
    <div class="keys-conflict">
      <Outcome tone="warn">{text.changed}</Outcome>
      {yours !== undefined && (
        <ValueDiff
          before={stored}
          after={yours}
          labels={[text.stored(stored.revision), text.yours]}
        />
      )}
      <p class="fine">
        {text.ttl} {before}
        {before === after ? text.kept : ` → ${after}`}
      </p>
    </div>
  );
}
