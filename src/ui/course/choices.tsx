/** A row of mutually exclusive toggle buttons. */
import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';

interface ChoicesProps<Value> {
  readonly label: string;
  readonly chosen: Signal<Value>;
  readonly options: readonly (readonly [value: NoInfer<Value>, text: string])[];
}

export function Choices<Value>({ chosen, label, options }: ChoicesProps<Value>): JSX.Element {
  return (
    <div class="course-choices" role="group" aria-label={label}>
      {options.map(([value, text], index) => (
        <button
          key={index}
          type="button"
          class="small"
          aria-pressed={value === chosen.value}
          onClick={() => {
            chosen.value = value;
          }}
        >
          {text}
        </button>
      ))}
    </div>
  );
}
