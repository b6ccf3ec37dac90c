/** Prints a failing seed with the command that replays it, and looks for a smaller version. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Case, type Failure, type Outcome, runCase } from '../case.ts';
import { CHOICE_KINDS } from '../choices.ts';
import { shrink, type Shrunk } from '../shrinking/shrink.ts';
import { formatTrace, traceFileOf } from '../trace/trace-file.ts';
import type { TraceView, WorldChange } from './options.ts';
import { caseOf } from './seed-run.ts';
import { printStory } from './story.ts';
import { grouped } from './tally.ts';

const SHRINK_SECONDS = 60;
const CASES = join('runs', 'simulate');
const WHOLE: TraceView = { isShown: true, isComplete: false };

export function printFailure(seed: number, failure: Failure, change: WorldChange): void {
  print(`\nseed ${seed} VIOLATES ${failureText(failure)}`);
  if (failure.stack !== undefined) print(failure.stack.replaceAll(/^/gm, '    '));
  print(`  replay: ${replayCommand(seed, change)}`);
}

/** Includes every option that the run depends on. */
function replayCommand(seed: number, { isSwarm, minEvents, replicas }: WorldChange): string {
  const size = replicas === undefined ? '' : ` --replicas ${replicas}`;
  const events = minEvents === undefined ? '' : ` --events ${minEvents}`;
  return `npm run simulate -- --seed ${seed}${size}${events}${isSwarm ? ' --swarm' : ''} --trace`;
}

/** Prints and saves the smallest version that it finds in time. */
export function shrinkFailure(seed: number, change: WorldChange): void {
  print(`\nlooking for a smaller version of seed ${seed}, for up to ${SHRINK_SECONDS} s ...`);
  const untilMs = performance.now() + SHRINK_SECONDS * 1_000;
  const isOver = (): boolean => performance.now() >= untilMs;
  const shrunk = shrink(caseOf(seed, change), { run: runCase, isOver });
  if (shrunk === undefined) {
    print('  the seed passes when it is run again');
    return;
  }
  const outcome = runCase({ ...shrunk.case, isRecording: true });
  printStory(outcome, WHOLE);
  print(`\n${shrunkText(shrunk)}`);
  const file = join(CASES, `seed-${seed}.jsonl`);
  saveTrace(file, shrunk.case, outcome);
  print(`  replay: npm run simulate -- --replay ${file}`);
}

export function saveTrace(file: string, tried: Case, outcome: Outcome): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, formatTrace(traceFileOf(tried, outcome)));
  print(`  saved: ${file}`);
  print(`  to step through it: run "npx synod learn runs" and open ${file}`);
}

export function failureText({ detail, rule }: Failure): string {
  return detail === '' ? rule : `${rule} (${detail})`;
}

function shrunkText({ after, before, case: tried, isMinimal, runs }: Shrunk): string {
  const kinds = CHOICE_KINDS.flatMap((kind) => {
    const count = tried.kept?.[kind]?.length ?? 0;
    return count === 0 ? [] : [`${count} `];
  });
  const what = isMinimal ? 'all of them are needed' : 'time ran out, so some may not be needed';
  return [
    `shrunk in ${grouped(runs)} runs: ` +
      `${grouped(before.choices)} choices to ${after.choices}, ` +
      `${grouped(before.events)} events to ${grouped(after.events)}`,
    `  choices kept: ${kinds.length === 0 ? 'none' : kinds.join(', ')} (${what})`,
  ].join('\n');
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
