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

  override startsOver(..._arguments: Parameters<Ghost['startsOver']>): void {}
  override event(..._arguments: Parameters<Ghost['event']>): void {}
  override watchStorage(..._arguments: Parameters<Ghost['watchStorage']>): void {}
}
