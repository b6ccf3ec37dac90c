import type { Scene } from '../../../course/engine/run.ts';
import type { Player } from '../player.ts';

/** A panel offers what is possible in the scene, and tells the player what the reader chose. */
export interface PanelProps {
  readonly player: Player;
  readonly scene: Scene;
}
