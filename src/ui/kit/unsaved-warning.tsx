/** Tells a user who is about to forget or change the token that this discards unsaved work. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { Notice } from '../app/notice.tsx';
import { hasUnsavedWork } from '../app/unsaved-work.ts';

const TEXT = texts(
  {
    warning:
      'This tab has unsaved work. It is lost if you go on without this token, or with another one.',
  },
  { warning: '当前标签页有未保存的内容。清除令牌或换用其他令牌后，这些内容将会丢失。' },
);

export function UnsavedWarning(): JSX.Element | null {
  return hasUnsavedWork() ? <Notice tone="warn">{TEXT.value.warning}</Notice> : null;
}
