/** Prompts for a token when the replica requires one, and lists the current token's rights. */
import { useSignal } from '@preact/signals';
import { type JSX, render } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { texts } from '../app/language.ts';
import {
  closeQuestion,
  isExpired,
  offerToken,
  question,
  type Rejection,
  rights,
} from './access.ts';
import { durationText, nowMs } from './clock.ts';
import { RuleList } from './rule-list.tsx';
import { UnsavedWarning } from './unsaved-warning.tsx';

const TEXT = texts(
  {
    title: 'Access token',
    missing: 'This cluster asks for a token.',
    refused: 'The token of this web UI has been removed or renewed: enter another one.',
    ended: 'The token of this web UI has expired: enter a renewed one.',
    change: 'Enter another token to do more in the web UI.',
    label: 'Token',
    hint: 'An administrator makes one under Tokens, or with “synod access add”. This tab keeps it until you close it.',
    use: 'Use this token',
    cancel: 'Cancel',
    forget: 'Forget the token',
    unknown: 'The cluster does not know this token. Copy all of it, without quotes.',
    unchecked:
      'This replica cannot check the token: it was removed from the cluster, or has lost touch with it. Open the web UI at another replica.',
    expired: 'This token has expired. Ask an administrator for a renewed one.',
    left: (time: string) => `It expires in ${time}.`,
    silent: 'The replica does not answer, so the token could not be checked. Try again.',
    present: (name: string) => `The present token, “${name}”, may:`,
  },
  {
    title: '访问令牌',
    missing: '访问该集群需要令牌。',
    refused: '当前令牌已被吊销或轮换，请重新输入。',
    ended: '当前令牌已过期，请输入新的令牌。',
    change: '如需其他权限，请更换令牌。',
    label: '令牌',
    hint: '管理员可在“令牌”页面或通过 synod access add 创建令牌。令牌仅保存在当前标签页中，关闭后自动清除。',
    use: '使用该令牌',
    cancel: '取消',
    forget: '清除令牌',
    unknown: '令牌无效。请完整复制，不要带引号。',
    unchecked: '该副本已被移出集群或与集群失去联系，无法验证令牌。请改用其他副本的 Web UI。',
    expired: '该令牌已过期，请联系管理员获取新密钥。',
    left: (time: string) => `该令牌将在 ${time}后过期。`,
    silent: '副本无响应，无法验证令牌，请重试。',
    present: (name: string) => `当前令牌“${name}”的权限：`,
  },
);

let isShown = false;

/** Mounts the token dialog in its own root element, because it belongs to no view. */
export function showTokenDialog(): void {
  if (isShown) return;
  isShown = true;
  const place = document.createElement('div');
  document.body.append(place);
  render(<TokenDialog />, place);
}

function TokenDialog(): JSX.Element | null {
  return question.value === undefined ? null : <OpenDialog why={question.value} />;
}

function OpenDialog({ why }: { readonly why: 'missing' | 'refused' | 'change' }): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  const problem = useSignal<Rejection | 'silent' | undefined>(undefined);
  const isSettled = useRef(why === 'change' && rights.value?.name !== undefined);
  useEffect(() => dialog.current?.showModal(), []);
  const text = TEXT.value;
  const present = rights.value;
  const reason = why === 'change' && present?.name === undefined ? 'missing' : why;

  function settle(): void {
    isSettled.current = true;
    dialog.current?.close();
  }

  async function submit(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    if (!(event.currentTarget instanceof HTMLFormElement)) return;
    const entered = new FormData(event.currentTarget).get('token');
    problem.value = undefined;
    try {
      const verdict = await offerToken(typeof entered === 'string' ? entered.trim() : '');
      if (verdict === 'accepted') settle();
      else problem.value = verdict;
    } catch {
      problem.value = 'silent';
    }
  }

  return (
    <dialog
      ref={dialog}
      aria-labelledby="token-title"
      onClose={() => closeQuestion(!isSettled.current)}
    >
      <form onSubmit={(event) => void submit(event)}>
        <h2 id="token-title">{text.title}</h2>
        <p>{text[isExpired.value ? 'ended' : reason]}</p>
        {why === 'change' && present?.name !== undefined && (
          <>
            <p>{text.present(present.name)}</p>
            <RuleList rules={present.rules} />
            {present.untilMs !== undefined && (
              <p>{text.left(durationText(present.untilMs - nowMs.value))}</p>
            )}
          </>
        )}
        <UnsavedWarning />
        <div class="field">
          <label for="token">{text.label}</label>
          <input
            id="token"
            name="token"
            type="password"
            autocomplete="off"
            required
            aria-describedby="token-hint token-problem"
            aria-invalid={problem.value === 'unknown' || problem.value === 'expired'}
          />
          <p id="token-hint" class="hint">
            {text.hint}
          </p>
          <p id="token-problem" class="error" role="alert">
            {problem.value !== undefined && text[problem.value]}
          </p>
        </div>
        <div class="row">
          <button type="submit" class="primary">
            {text.use}
          </button>
          <button type="button" onClick={() => dialog.current?.close()}>
            {text.cancel}
          </button>
          {present?.name !== undefined && (
            <button
              type="button"
              onClick={() => {
                isSettled.current = false;
                dialog.current?.close();
              }}
            >
              {text.forget}
            </button>
          )}
        </div>
      </form>
    </dialog>
  );
}
