/** Points out white space at an end of a search, which is easy to paste and hard to see. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';

const TEXT = texts(
  {
    warning: 'Your search begins or ends with a space, so it finds only names that have it too.',
    trim: 'Remove the space',
  },
  { warning: '搜索内容的开头或结尾有空格，只会匹配同样带空格的名称。', trim: '去掉空格' },
);

interface StraySpaceProps {
  readonly typed: string;
  readonly onTrim: (trimmed: string) => void;
}

export function StraySpace({ onTrim, typed }: StraySpaceProps): JSX.Element | null {
  if (typed === typed.trim()) return null;
  return (
    <Notice tone="warn">
      <div class="row">
        <p>{TEXT.value.warning}</p>
        <button type="button" class="small" onClick={() => onTrim(typed.trim())}>
          {TEXT.value.trim}
        </button>
      </div>
    </Notice>
  );
}
