/** Shows the result of a change. Takes the focus, because the button that had it may be gone. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';

interface OutcomeProps {
  readonly tone?: 'good' | 'warn';
  readonly children: ComponentChildren;
}

export function Outcome({ children, tone = 'good' }: OutcomeProps): JSX.Element {
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => element.current?.focus(), []);
  return (
    <div ref={element} class={`notice ${tone}`} role="status" tabIndex={-1}>
      {children}
    </div>
  );
}
