/** A message in a coloured box. Screen readers announce it, immediately if it is an error. */
import type { ComponentChildren, JSX } from 'preact';

interface NoticeProps {
  readonly tone: 'good' | 'warn' | 'bad' | 'info';
  readonly title?: ComponentChildren;
  readonly children?: ComponentChildren;
}

export function Notice({ children, title, tone }: NoticeProps): JSX.Element {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
      {title === undefined ? null : (
        <p>
          <strong>{title}</strong>
        </p>
      )}
      {children}
    </div>
  );
}
