/** `npm run lab`: exercises in which the reader repairs a broken acceptor, proposer or learner. */
import { copyFileSync, existsSync, mkdirSync, renameSync } from 'node:fs';
import path from 'node:path';
import { messageOf } from '../src/config/unknown-values.ts';
import { keepDebuggerClosed } from '../src/process/debugger-signal.ts';
import { type Lab, LABS, LABS_FOLDER } from '../src/course/labs.ts';
import type { Language } from '../src/course/engine/words.ts';
import { readCommandLine, UsageError } from '../src/dev/command-line.ts';
import { type Job, testInIsolation } from './lab/isolation.ts';
import { WORDS } from './lab/words.ts';
import { languageOf } from '../src/course/terminal/language.ts';
import { wrap } from '../src/course/terminal/transcript.ts';

keepDebuggerClosed();

const HELP = `usage: npm run lab -- [NUMBER] [options]

Tests your repair of a broken acceptor, proposer or learner, and explains what is still wrong. The
first run of a lab creates your file. Without a number, it lists the labs. See docs/learn/labs.md.

  --hint         show a hint, and test nothing
  --reset        start again from the broken file; your version is kept beside it
  --lang en|zh   the language of the explanations (default: that of your locale)
  --dir DIR      the folder of your files (default: ${LABS_FOLDER})

Exit status: 0 if your file passes, 1 if it does not, 2 if an option is wrong.`;

const OPTIONS = {
  hint: { type: 'boolean' },
  reset: { type: 'boolean' },
  lang: { type: 'string' },
  dir: { type: 'string', default: LABS_FOLDER },
  help: { type: 'boolean', short: 'h' },
} as const;

/** This program runs in `dist`, and the exercises stay with the source. */
const EXERCISES = path.join(import.meta.dirname, '../../scripts/lab/exercises');

function main(): void {
  const { positionals, values } = readCommandLine({ allowPositionals: true, options: OPTIONS });
  if (values.help) return console.log(HELP);
  const language = languageOf(values.lang);
  if (positionals.length === 0 && !values.hint && !values.reset) return list(language);
  if (values.hint && values.reset) throw new UsageError('--hint cannot be combined with --reset');
  const lab = labNamed(positionals.join(' '));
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

try {
  main();
} catch (error) {
  console.error(`lab: ${messageOf(error)}`);
  process.exitCode = error instanceof UsageError ? 2 : 1;
}
