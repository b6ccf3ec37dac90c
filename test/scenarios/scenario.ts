import { playScript } from '../../src/course/terminal/script-player.ts';
import type { Language } from '../../src/course/engine/words.ts';
import { shapeOf } from './shape.ts';

/** The transcript, and the shape in which the run ended (see `shapeOf`). */
export interface Played {
  readonly text: string;
  readonly shape: string;
}

export function play(script: string, language: Language = 'en'): Played {
  const { opened, text } = playScript(script, language);
  return { text, shape: shapeOf(opened) };
}
