import type { Scene } from '../../../course/engine/run.ts';
import type { Player } from '../player.ts';

/** Props of an action panel, which lists available actions and passes the choice to `player`. */
export interface PanelProps {
  readonly player: Player;
  readonly scene: Scene;
}
