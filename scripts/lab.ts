/** `npm run lab`: exercises in which the reader repairs a broken acceptor, proposer or learner. */
import { copyFileSync, existsSync, mkdirSync, renameSync } from 'node:fs';
import path from 'node:path';
import { type Lab, LABS, LABS_FOLDER } from '../src/course/labs.ts';
import type { Language } from '../src/course/engine/words.ts';
import { oneOf } from '../src/process/command-line/option-values.ts';
import {
  parseCommandLine,
  runProgram,
  scriptCommand,
} from '../src/process/command-line/program-run.ts';
import { StrictOption } from '../src/process/command-line/strict-command.ts';
import { UsageError } from '../src/process/exit-status.ts';
import { type Job, testInIsolation } from './lab/isolation.ts';
import { WORDS } from './lab/words.ts';
import { languageOf } from '../src/course/terminal/language.ts';
import { wrap } from '../src/course/terminal/transcript.ts';

interface Flags {
  readonly hint?: boolean;
  readonly reset?: boolean;
  readonly lang?: string;
  readonly dir: string;
}

const reset = new StrictOption(
  '--reset',
  'start again from the broken file; your version is kept beside it',
);
const command = scriptCommand(
  'npm run lab --',
  'Tests your repair of a broken acceptor, proposer or learner, and explains what is still wrong. The ' +
    'first run of a lab creates your file. Without a number, it lists the labs. ' +
    'See docs/learn/labs.md.',
  'Exit status: 0 if your file passes, 1 if it does not, 2 if an option is wrong.',
)
  .argument('[number]')
  .option('--hint', 'show a hint, and test nothing')
  .addOption(reset.conflicts('hint'))
  .option(
    '--lang <language>',
    'of the explanations: en or zh (default: that of your locale)',
    oneOf(['en', 'zh', 'zh-CN']),
  )
  .option('--dir <dir>', 'the folder of your files', LABS_FOLDER);

/** This program runs in `dist`, and the exercises stay with the source. */
const EXERCISES = path.join(import.meta.dirname, '../../src/course/labs/exercises');

function main(): void {
  const values = parseCommandLine(command, process.argv.slice(2)).opts<Flags>();
  const [number] = command.args;
  const language = languageOf(values.lang);
  if (number === undefined && !values.hint && !values.reset) return list(language);
  const lab = labNamed(number ?? '');
  console.log(`${WORDS[language].title(lab.number, lab.title[language])}\n`);
  console.log(`${wrap((values.hint ? lab.hint : lab.task)[language]).join('\n')}\n`);
  if (values.hint) return;
  const job = { lab, language, file: path.join(values.dir, lab.file) };
  if (values.reset && existsSync(job.file)) setAside(job);
  if (!existsSync(job.file)) create(job);
  if (!values.reset) test(job);
}

function list(language: Language): void {
  const words = WORDS[language];
  for (const { number, title } of LABS) console.log(words.title(number, title[language]));
  console.log(`\n${words.begin}`);
}

function labNamed(given: string): Lab {
  const lab = LABS.find(({ number }) => String(number) === given);
  if (lab !== undefined) return lab;
  throw new UsageError(
    `name one lab, from 1 to ${LABS.length}${given === '' ? '' : `, not "${given}"`}`,
  );
}

function setAside({ file, language }: Job): void {
  let version = 1;
  while (existsSync(`${file}.${version}.bak`)) version += 1;
  const backup = `${file}.${version}.bak`;
  renameSync(file, backup);
  console.log(WORDS[language].kept(backup));
}

function create({ file, lab, language }: Job): void {
  mkdirSync(path.dirname(file), { recursive: true });
  copyFileSync(path.join(EXERCISES, lab.file), file);
  console.log(`${WORDS[language].created(file)}\n`);
}

function test({ file, lab, language }: Job): void {
  const words = WORDS[language];
  const { hasPassed, text } = testInIsolation({ lab, language, file: path.resolve(file) });
  const next = lab.number < LABS.length ? words.next(lab.number + 1) : words.last;
  console.log(`${text}\n\n${hasPassed ? next : words.again(lab.number, file)}`);
  process.exitCode = hasPassed ? 0 : 1;
}

await runProgram('lab', main);
