/** Repeats the result of an action below the panel, on screens too narrow to show the picture. */
import type { JSX } from 'preact';
import type { Player } from '../player.ts';
import { verdictOf } from '../verdict.tsx';

export function LastResult({ player }: { readonly player: Player }): JSX.Element | null {
  if (player.timeline.value.before === undefined) return null;
  const scene = player.scene.value;
  const { from, text, to, why } = scene.moments[player.row.value ?? -1] ?? {};
  const verdict = verdictOf(scene);
  // Screen readers already announce the explanation and the verdict.
  return (
    <div class="course-result" aria-hidden="true">
      {to !== undefined && <p class="mono">{`${from} → ${to}: ${text}`}</p>}
      {why !== undefined && <p>{why.sentence}</p>}
      <p class={`course-${verdict.kind}`}>{verdict.text}</p>
    </div>
  );
}
