/** Shows a loading indicator or the error of a failed fetch. Renders nothing once data arrives. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { Failure } from './failure.tsx';
import type { Reading } from './reading.ts';

const TEXT = texts({ asking: 'Asking the replica …' }, { asking: '加载中……' });

export function ReadingState({ of }: { readonly of: Reading<unknown> }): JSX.Element | null {
  if (of.failure !== undefined) return <Failure error={of.failure} onRetry={of.again} />;
  return of.value === undefined ? <p class="frame-loading">{TEXT.value.asking}</p> : null;
}
