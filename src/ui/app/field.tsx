/** A single-line input with a label, and a hint below it. */
import type { JSX } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';

interface FieldProps {
  readonly label: string;
  readonly value: string;
  readonly onInput: (value: string) => void;
  readonly hint?: string;
  readonly type?: 'text' | 'search';
  readonly isRequired?: boolean;
  /** Whether the field gets the focus when its dialog opens. */
  readonly isFirst?: boolean;
  /** A validation error. It replaces the hint and blocks form submission. */
  readonly problem?: string | undefined;
}

export function Field(props: FieldProps): JSX.Element {
  const { hint, isFirst = false, isRequired = false, label, onInput, problem, type, value } = props;
  const id = useId();
  const input = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => input.current?.setCustomValidity(problem ?? ''), [problem]);
  const note = problem ?? hint;
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <input
        ref={input}
        id={id}
        inputMode={type}
        value={value}
        required={isRequired}
        data-first={isFirst ? '' : undefined}
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        aria-invalid={problem !== undefined}
        aria-describedby={note === undefined ? undefined : `${id}-note`}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
      {note !== undefined && (
        <p id={`${id}-note`} class={problem === undefined ? 'hint' : 'error'}>
          {note}
        </p>
      )}
    </div>
  );
}
