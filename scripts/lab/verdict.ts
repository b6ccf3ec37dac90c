/** Tests the reader's file, and explains the result. */
import { LaneRows } from '../../src/course/terminal/lane-rows.ts';
import type { Lab } from '../../src/course/labs.ts';
import type { Language } from '../../src/course/engine/words.ts';
import { wrap } from '../../src/course/terminal/transcript.ts';
import { CodeError, compile } from './reader-code.ts';
import type { Run } from './run.ts';
import { findFailingRun, RANDOM_RUNS } from './search.ts';
import { WORDS } from './words.ts';

const NUMBER_WIDTH = 3;
const MARGIN = ' '.repeat(7);

export interface Verdict {
  readonly hasPassed: boolean;
  readonly text: string;
}

export async function verdictOn(lab: Lab, file: string, language: Language): Promise<Verdict> {
  const words = WORDS[language];
  try {
    const run = findFailingRun(lab, await compile(file));
    if (run?.mistake === undefined)
      return { hasPassed: true, text: wrap(words.passed(RANDOM_RUNS)).join('\n') };
    const [sentence = '', ...details] = run.mistake.text[language].split('\n');
    const explanation = wrap(words.failedAt(run.mistake.step) + sentence);
    const lines = [words.legend, '', ...drawingOf(run, language), '', ...explanation, ...details];
    return { hasPassed: false, text: lines.join('\n') };
  } catch (error) {
    if (!(error instanceof CodeError)) throw error;
    return { hasPassed: false, text: words.failed + error.text[language] };
  }
}

function drawingOf({ acceptorNames, mistake, steps }: Run, language: Language): readonly string[] {
  const names = [...new Set(steps.flatMap(({ from, to = from }) => [from, to]))].toSorted();
  const named = (letter: string): string[] => names.filter((name) => name.startsWith(letter));
  const rows = new LaneRows([...named('P'), ...acceptorNames, ...named('L')]);
  const width = Math.max(...steps.map(({ text }) => text.length));
  const lines = steps.flatMap(({ chosen, from, printed, result, text, to }, index) => {
    const mark = index + 1 === mistake?.step ? '>>' : '  ';
    const number = String(index + 1).padStart(NUMBER_WIDTH);
    const lanes = to === undefined ? rows.action(from) : rows.arrow(from, to, 'arrives');
    return [
      `${mark}${number}  ${lanes.trimEnd()}  ${text.padEnd(width)}  ${result?.[language] ?? ''}`,
      ...printed.map((line) => `${MARGIN}console: ${line}`),
      ...(chosen
        ? [`${MARGIN}${rows.rule('=').trimEnd()}  ${WORDS[language].chosen(chosen)}`]
        : []),
    ];
  });
  return [MARGIN + rows.heading(), ...lines].map((line) => line.trimEnd());
}
