/** The shared form for write requests: inputs, consequences, a request preview and buttons. */
import type { ComponentChildren, JSX } from 'preact';
import { texts } from '../app/language.ts';
import type { Action } from './action.ts';
import type { ShownCall } from './curl.ts';
import { Failure } from './failure.tsx';
import { ShownRequest } from './shown-request.tsx';

const TEXT = texts({ cancel: 'Cancel', close: 'Close' }, { cancel: '取消', close: '关闭' });

interface ChangeFormProps<Change> {
  /** The request to send, or `undefined` while the fields are incomplete. */
  readonly request: Change | undefined;
  readonly action: Action;
  /** `undefined` if there is nothing left to do, so that the form can only be closed. */
  readonly button: string | undefined;
  readonly isDangerous?: boolean;
  /** There is nothing to save, so submitting cancels. */
  readonly isUnchanged?: boolean;
  readonly onSubmit: (request: Change) => Promise<void>;
  readonly onCancel?: () => void;
  readonly children?: ComponentChildren;
}

export function ChangeForm<Change extends ShownCall>(props: ChangeFormProps<Change>): JSX.Element {
  const { action, button, children, isDangerous, onCancel, onSubmit, request } = props;
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    if (props.isUnchanged === true) onCancel?.();
    else if (request !== undefined) action.run(() => onSubmit(request));
  };
  return (
    <form onSubmit={submit} onKeyDown={ignoreHeldEnter}>
      {children}
      {request !== undefined && <ShownRequest request={request} />}
      {action.failure !== undefined && <Failure error={action.failure} />}
      <div class="row">
        {button !== undefined && (
          <button
            type="submit"
            class={isDangerous === true ? 'dangerous' : 'primary'}
            aria-busy={action.isBusy}
            onClick={ignoreSecondClick}
          >
            {button}
          </button>
        )}
        {onCancel !== undefined && (
          <button type="button" onClick={onCancel}>
            {/* Offer Close instead of Cancel, because a sent request cannot be cancelled. */}
            {action.isBusy || button === undefined ? TEXT.value.close : TEXT.value.cancel}
          </button>
        )}
      </div>
    </form>
  );
}

/** Keeps a double click from confirming a dry run or conflict that its first click brought up. */
function ignoreSecondClick(event: MouseEvent): void {
  if (event.detail > 1) event.preventDefault();
}

function ignoreHeldEnter(event: KeyboardEvent): void {
  const isTyping = event.target instanceof HTMLTextAreaElement;
  if (event.key === 'Enter' && event.repeat && !isTyping) event.preventDefault();
}
