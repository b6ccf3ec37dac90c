/** The options of `synod learn`. */
import { nearestOf } from '../../config/nearest-name.ts';
import { CATALOGUE } from '../catalogue.ts';
import { STORIES } from '../engine/stories.ts';
import type { Language } from '../engine/words.ts';
import { readCommandLine, UsageError } from '../../dev/command-line.ts';
import { languageOf } from './language.ts';
import type { SaveOptions } from './course-file.ts';
import { DEMOS } from '../../dev/demos.ts';

const SCENARIOS = new Map(CATALOGUE.map(({ name, title }) => [name, title.en]));
const VIEWS = new Map([
  ['labs', 'five exercises: repair a broken acceptor, proposer or learner'],
  ['runs', 'step through a recorded run of the simulator or of torture'],
]);
const NAMES = [...SCENARIOS.keys(), ...VIEWS.keys(), ...DEMOS.keys()];
const WIDTH = Math.max(...NAMES.map((name) => name.length));

export const HELP = `usage: synod learn [SCENARIO | PAGE] [--save FILE [--force]]
       synod learn SCENARIO --print [--lang en|zh]
       synod learn DEMO [--data DIR]

Opens the Paxos course in your browser. It needs no cluster and no network. The variable BROWSER
can name the program to open it with; BROWSER=none only prints the address.

  --save FILE    save the course as one HTML file instead; - prints it
  --force        replace FILE if it exists
  --print        print the messages of a scenario in the terminal instead
  --lang en|zh   the language of --print (default: that of your locale)
  --data DIR     run a demo on the cluster of "synod dev --data DIR" (default: ./data)

Scenarios:
${listOf(SCENARIOS)}

Pages:
${listOf(VIEWS)}

Live demos, which need the three replicas of "synod dev" in another terminal:
${listOf(DEMOS)}

To cause single faults: synod fault --help`;

export type LearnRequest =
  | { readonly type: 'help' }
  | { readonly type: 'open'; readonly fragment: string }
  | ({ readonly type: 'save' } & SaveOptions)
  | { readonly type: 'print'; readonly script: string; readonly language: Language }
  | { readonly type: 'demo'; readonly name: string; readonly data: string };

const OPTIONS = {
  save: { type: 'string' },
  force: { type: 'boolean' },
  print: { type: 'boolean' },
  lang: { type: 'string' },
  data: { type: 'string' },
  help: { type: 'boolean', short: 'h' },
} as const;

/** Throws `UsageError`. */
export function readOptions(args: readonly string[]): LearnRequest {
  const { positionals, values } = readCommandLine({
    args: [...args],
    allowPositionals: true,
    options: OPTIONS,
  });
  const { data, force = false, help = false, lang, print = false, save } = values;
  if (help) return { type: 'help' };
  const name = nameIn(positionals);
  refuseIf(force && save === undefined, '--force needs --save');
  refuseIf(lang !== undefined && !print, '--lang needs --print; the web UI has its own switch');
  refuseIf(print && save !== undefined, '--print cannot be combined with --save');
  refuseIf(save === '', '--save needs the name of a file');
  if (name !== undefined && DEMOS.has(name)) {
    refuseIf(print || save !== undefined, `${name} is a live demo, and cannot be printed or saved`);
    return { type: 'demo', name, data: data ?? 'data' };
  }
  refuseIf(data !== undefined, `--data needs a live demo: ${[...DEMOS.keys()].join(', ')}`);
  if (print) return { type: 'print', script: scriptOf(name), language: languageOf(lang) };
  const fragment = fragmentOf(name);
  if (save === undefined) return { type: 'open', fragment };
  return { type: 'save', fragment, file: save, replaces: force };
}

function nameIn([name, another]: readonly string[]): string | undefined {
  refuseIf(another !== undefined, 'only one scenario is allowed');
  if (name === undefined || NAMES.includes(name)) return name;
  throw new UsageError(`there is no scenario "${name}"${nearestOf(name, NAMES)} (see --help)`);
}

function scriptOf(wanted: string | undefined): string {
  const story = STORIES.find(({ name }) => name === wanted);
  if (story !== undefined) return story.script;
  throw new UsageError(
    `--print needs one of these scenarios: ${STORIES.map(({ name }) => name).join(', ')}`,
  );
}

function fragmentOf(name: string | undefined): string {
  if (name === undefined) return '';
  return VIEWS.has(name) ? `#/${name}` : `#/learn/${name}`;
}

function refuseIf(isWrong: boolean, problem: string): void {
  if (isWrong) throw new UsageError(problem);
}

function listOf(entries: ReadonlyMap<string, string>): string {
  return [...entries].map(([name, text]) => `  ${name.padEnd(WIDTH)}  ${text}`).join('\n');
}
