/** An observer without the usual invariants, for worlds that have several histories on purpose. */
import { Ghost } from './ghost.ts';

const ignore = (): void => undefined;

export class BlindGhost extends Ghost {
  override membership = ignore;
  override silence = ignore;
  override watchFiles = ignore;
  override inspect = ignore;
  override served = ignore;
  override arrived = ignore;
  override sent = ignore;

  override startsOver(..._: Parameters<Ghost['startsOver']>): void {}
  override event(..._: Parameters<Ghost['event']>): void {}
  override watchStorage(..._: Parameters<Ghost['watchStorage']>): void {}
}
