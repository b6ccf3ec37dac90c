/** Shows a shell command with a copy button. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { texts } from '../app/language.ts';

const TEXT = texts(
  { copy: 'Copy', copied: 'Copied', failed: 'Press Ctrl+C' },
  { copy: '复制', copied: '已复制', failed: '请按 Ctrl+C' },
);
const COPIED_MS = 2_000;

export function Command({ text }: { readonly text: string }): JSX.Element {
  const code = useRef<HTMLElement>(null);
  const state = useSignal<'copy' | 'copied' | 'failed'>('copy');

  async function copy(): Promise<void> {
    if (code.current !== null) getSelection()?.selectAllChildren(code.current);
    try {
      await navigator.clipboard.writeText(text);
      state.value = 'copied';
    } catch {
      // The Clipboard API is unavailable over plain HTTP, but copying the selection still works.
      state.value = document.execCommand('copy') ? 'copied' : 'failed';
    }
    setTimeout(() => (state.value = 'copy'), COPIED_MS);
  }

  return (
    <div class="row command">
      <pre tabIndex={0}>
        <code ref={code}>{text}</code>
      </pre>
      <button type="button" class="small" aria-live="polite" onClick={() => void copy()}>
        {TEXT.value[state.value]}
      </button>
    </div>
  );
}
