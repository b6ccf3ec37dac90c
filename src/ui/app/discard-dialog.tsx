/** Asks before unsaved work is lost. The focus starts on the button that keeps it. */
import type { JSX } from 'preact';
import { Dialog } from './dialog.tsx';
import { texts } from './language.ts';
import { discardQuestion } from './unsaved-work.ts';

const TEXT = texts(
  {
    title: (action: string) => `${action}?`,
    leave: 'Leave this screen',
    stay: 'Stay',
    keep: 'Go back',
  },
  {
    title: (action: string) => `要${action}吗？`,
    leave: '离开此页面',
    stay: '留在此页',
    keep: '返回',
  },
);

export function DiscardDialog(): JSX.Element | null {
  const [text, question] = [TEXT.value, discardQuestion.value];
  if (question === undefined) return null;
  const { action, onDiscard, onKeep, warning } = question;
  return (
    <Dialog title={text.title(action ?? text.leave)} onClose={() => answer(onKeep)}>
      <p>{warning}</p>
      <div class="row">
        <button type="button" class="dangerous" onClick={() => answer(onDiscard)}>
          {action ?? text.leave}
        </button>
        <button type="button" data-first onClick={() => answer(onKeep)}>
          {action === undefined ? text.stay : text.keep}
        </button>
      </div>
    </Dialog>
  );
}

function answer(onAnswer: (() => void) | undefined): void {
  discardQuestion.value = undefined;
  onAnswer?.();
}
