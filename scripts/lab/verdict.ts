/** Tests the reader's file, and explains the result. */
import { createContext, Script } from 'node:vm';
import { LaneRows } from '../../src/course/terminal/lane-rows.ts';
import type { Lab } from '../../src/course/labs.ts';
import type { Language } from '../../src/course/engine/words.ts';
import { wrap } from '../../src/course/terminal/transcript.ts';
import { ENDLESS, PASSED, RUN_SECONDS } from '../../src/course/labs/limits.ts';
import { CodeError } from '../../src/course/labs/reader-code.ts';
import { type FailedRun, type Failure, findFailure } from '../../src/course/labs/search.ts';
import { compile } from './compiler.ts';
import { WORDS } from './words.ts';

const NUMBER_WIDTH = 3;
const MARGIN = ' '.repeat(7);
/** Node can interrupt a loop only within a script, so each run is called from this one. */
const CALL = new Script('work()');
const CALLER = createContext();

export interface Verdict {
  readonly hasPassed: boolean;
  readonly text: string;
}

export async function verdictOn(lab: Lab, file: string, language: Language): Promise<Verdict> {
  const words = WORDS[language];
  const failure = await failureOf(lab, file);
  if (failure === undefined)
    return { hasPassed: true, text: wrap(words.passed + PASSED[language]).join('\n') };
  const { place, run } = failure;
  const text = failure.text[language] + (place ? ` (${place.file}:${place.line})` : '');
  if (run === undefined) return { hasPassed: false, text: words.failed + text };
  const [sentence = '', ...details] = text.split('\n');
  const explanation = wrap(words.failedAt(run.failedAt) + sentence);
  const lines = [words.legend, '', ...drawingOf(run, language), '', ...explanation, ...details];
  return { hasPassed: false, text: lines.join('\n') };
}

async function failureOf(lab: Lab, file: string): Promise<Failure | undefined> {
  try {
    return findFailure(lab, await compile(file), withinTime);
  } catch (error) {
    if (!(error instanceof CodeError)) throw error;
    return error.mistake;
  }
}

function withinTime(run: () => void): void {
  CALLER['work'] = run;
  try {
    CALL.runInContext(CALLER, { timeout: RUN_SECONDS * 1_000 });
  } catch (error) {
    throw isTimeout(error) ? new CodeError(ENDLESS) : error;
  }
}

function isTimeout(error: unknown): boolean {
  return (
    typeof error === 'object' &&
    error !== null &&
    'code' in error &&
    error.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT'
  );
}

function drawingOf({ failedAt, names, steps }: FailedRun, language: Language): readonly string[] {
  const rows = new LaneRows(names);
  const width = Math.max(...steps.map(({ text }) => text.length));
  const lines = steps.flatMap(({ chosen, from, printed, result, text, to }, index) => {
    const mark = index + 1 === failedAt ? '>>' : '  ';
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
