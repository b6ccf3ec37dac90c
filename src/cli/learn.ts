/** `synod learn`: opens, saves or prints the Paxos course, or runs a live demo. */
import { nearestOf } from '../config/nearest-name.ts';
import { CATALOGUE } from '../course/catalogue.ts';
import { STORIES } from '../course/engine/stories.ts';
import type { Language } from '../course/engine/words.ts';
import { openInBrowser } from '../course/terminal/browser.ts';
import { courseUrl, saveCourse, type SaveOptions } from '../course/terminal/course-file.ts';
import { languageOf } from '../course/terminal/language.ts';
import { playScript } from '../course/terminal/script-player.ts';
import { SYNOD } from '../dev/called-as.ts';
import { DEMOS, runDemo } from '../dev/demos.ts';
import { unreachable } from '../runtime/assert.ts';
import type { StrictCommand } from '../process/command-line/strict-command.ts';
import { UsageError } from '../process/exit-status.ts';

export interface LearnOptions {
  readonly save?: string;
  readonly force?: boolean;
  readonly print?: boolean;
  readonly lang?: string;
  readonly data?: string;
}

const SCENARIOS = new Map([
  ...CATALOGUE.map(({ name, title }) => [name, title.en] as const),
  ['sandbox', 'five running machines to crash and cut off'],
]);
const VIEWS = new Map([
  ['labs', 'five exercises: repair a broken acceptor, proposer or learner'],
  ['runs', 'step through a recorded run of the simulator or of torture'],
]);
const NAMES = [...SCENARIOS.keys(), ...VIEWS.keys(), ...DEMOS.keys()];
const WIDTH = Math.max(...NAMES.map((name) => name.length));

type LearnRequest =
  | { readonly type: 'open'; readonly fragment: string }
  | ({ readonly type: 'save' } & SaveOptions)
  | { readonly type: 'print'; readonly script: string; readonly language: Language }
  | { readonly type: 'demo'; readonly name: string; readonly data: string };

export async function learn(name: string | undefined, options: LearnOptions): Promise<void> {
  const request = requestOf(name, options);
  switch (request.type) {
    case 'open':
      return open(courseUrl(request.fragment));
    case 'save':
      saveCourse(request);
      if (request.file === '-') return;
      return console.log(`Saved ${request.file}. It opens in a browser, and needs no network.`);
    case 'print':
      return console.log(playScript(request.script, request.language).text.trimEnd());
    case 'demo':
      return runDemo(request.name, request.data);
    default:
      return unreachable(request);
  }
}

/** Adds the scenarios to the command's help and shell completion. */
export function listScenarios(command: StrictCommand): void {
  command.registeredArguments[0]?.choices(NAMES);
  command.addHelpText(
    'after',
    `
Scenarios:
${listOf(SCENARIOS)}

Pages:
${listOf(VIEWS)}

Live demos, which need the three replicas of "synod dev" in another terminal:
${listOf(DEMOS)}

To cause single faults: synod fault --help`,
  );
}

/** Validates the arguments of `synod learn`. Throws `UsageError` if they are invalid. */
export function requestOf(name: string | undefined, options: LearnOptions): LearnRequest {
  const { data, force = false, lang, print = false, save } = options;
  if (name !== undefined && !NAMES.includes(name)) {
    throw new UsageError(`there is no scenario "${name}"${nearestOf(name, NAMES)} (see --help)`);
  }
  refuseIf(force && save === undefined, '--force needs --save');
  refuseIf(lang !== undefined && !print, '--lang needs --print; the course has its own switch');
  refuseIf(print && save !== undefined, '--print cannot be combined with --save');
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

function refuseIf(isWrong: boolean, problem: string): void {
  if (isWrong) throw new UsageError(problem);
}

async function open(url: URL): Promise<void> {
  const problem = await openInBrowser(url);
  if (problem === undefined) console.log(`Opening in your browser:\n  ${url.href}`);
  else {
    console.log(`No browser was opened: ${problem}. Open this address yourself:\n  ${url.href}`);
    console.log(`To read it on another computer: ${SYNOD} learn --save paxos.html`);
  }
  console.log(`All scenarios, and live demos such as lost-leader: ${SYNOD} learn --help`);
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
  // Without a step, this address would open the five running machines too.
  if (name === 'sandbox-log') return '#/learn/sandbox-log?step=0';
  return VIEWS.has(name) ? `#/${name}` : `#/learn/${name}`;
}

function listOf(entries: ReadonlyMap<string, string>): string {
  return [...entries].map(([name, text]) => `  ${name.padEnd(WIDTH)}  ${text}`).join('\n');
}
