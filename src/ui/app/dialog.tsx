/**
 * A modal dialog. Render it only while it is open:
 *
 *     {isOpen.value && (
 *       <Dialog title="Delete users/ada" onClose={() => { isOpen.value = false; }}>…</Dialog>
 *     )}
 *
 * Escape and the close button dismiss it. The browser traps the focus, and restores it afterwards.
 * The focus starts at the first element with `data-first`, if there is one.
 */
import type { ComponentChildren, JSX } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { texts } from './language.ts';

const TEXT = texts({ close: 'Close' }, { close: '关闭' });

interface DialogProps {
  readonly title: ComponentChildren;
  readonly isWide?: boolean;
  readonly onClose: () => void;
  readonly children?: ComponentChildren;
}

export function Dialog({ children, isWide = false, onClose, title }: DialogProps): JSX.Element {
  const element = useRef<HTMLDialogElement>(null);
  const heading = useId();
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    dialog?.querySelector<HTMLElement>('[data-first]')?.focus();
    // Closing the dialog before it unmounts restores the previous focus.
    return () => dialog?.close();
  }, []);
  const cancel = (event: Event): void => {
    event.preventDefault();
    onClose();
  };
  return (
    <dialog
      ref={element}
      class={isWide ? 'dialog wide' : 'dialog'}
      aria-labelledby={heading}
      onCancel={cancel}
    >
      <header class="row spread">
        <h2 id={heading}>{title}</h2>
        <button type="button" class="quiet" aria-label={TEXT.value.close} onClick={() => onClose()}>
          <span aria-hidden="true">✕</span>
        </button>
      </header>
      {children}
    </dialog>
  );
}
