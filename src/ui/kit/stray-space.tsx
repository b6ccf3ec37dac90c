/** Points out white space at an end of a search or a prefix. It is easy to paste and hard to see. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';

const TEXT = texts(
  {
    search: 'Your search begins or ends with a space, so it finds only names that have it too.',
    prefix: 'The prefix begins or ends with a space, so it covers only names that have it too.',
    trim: 'Remove the space',
  },
  {
    search: '搜索内容的开头或结尾有空格，只会匹配同样带空格的名称。',
    prefix: '前缀的开头或结尾有空格，只对同样带空格的名称生效。',
    trim: '去掉空格',
  },
);

interface StraySpaceProps {
  readonly of?: 'search' | 'prefix';
  readonly typed: string;
  readonly onTrim: (trimmed: string) => void;
}

export function StraySpace({ of = 'search', onTrim, typed }: StraySpaceProps): JSX.Element | null {
  if (typed === typed.trim()) return null;
  return (
    <Notice tone="warn">
      <div class="row">
        <p>{TEXT.value[of]}</p>
        <button type="button" class="small" onClick={() => onTrim(typed.trim())}>
          {TEXT.value.trim}
        </button>
      </div>
    </Notice>
  );
}
