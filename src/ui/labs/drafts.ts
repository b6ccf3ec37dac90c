/** Saves the user's code and pass status for each lab in browser storage, which all tabs share. */
import { computed, effect, signal } from '@preact/signals';
import type { Lab } from '../../course/labs.ts';
import { language } from '../app/language.ts';
import { recall, remember } from '../app/memory.ts';
import { holdInPage } from '../app/unsaved-work.ts';

/** The exercises' starter code by file name, injected by `scripts/bundle-ui.mjs`. */
declare const LAB_EXERCISES: Readonly<Record<string, string>>;

/** Matches an exercise's header comment, which is about `npm run lab` and is hidden here. */
const FIRST_COMMENT = /^\/\*\*.*?\*\/\s*/s;
const CHINESE = /\p{Script=Han}/u;

/** What browser storage did not take. It is replaced whenever storage may have changed. */
const unstored = signal<Readonly<Record<string, string>>>({});
/** False while some of the user's work exists only in this page. */
export const isKept = computed(() => Object.keys(unstored.value).length === 0);

effect(() => (isKept.value ? undefined : holdInPage()));

// A tab that showed older code would overwrite the newer one with its first keystroke. A tab that
// the browser has frozen gets no `storage` events, so it also reads again when it comes back.
for (const event of ['storage', 'pageshow', 'focus']) {
  addEventListener(event, () => (unstored.value = { ...unstored.peek() }));
}

/** Returns a lab's starter code, with comments in the user's language only. */
export function startingCode({ file }: Lab): string {
  return (LAB_EXERCISES[file] ?? '')
    .replace(FIRST_COMMENT, '')
    .split('\n')
    .filter((line) => !isInOtherLanguage(line))
    .join('\n');
}

function isInOtherLanguage(line: string): boolean {
  return /^ *\* /.test(line) && CHINESE.test(line) === (language.value === 'en');
}

/** Returns the user's saved code, or `undefined` if it is unchanged from the starter code. */
export function draftOf(lab: Lab): string | undefined {
  // Stored drafts start with `=`, to distinguish an empty draft from no draft.
  const text = read(`lab-${lab.number}`);
  return text.startsWith('=') ? text.slice(1) : undefined;
}

export function saveDraft(lab: Lab, source: string): void {
  write(`lab-${lab.number}`, source === startingCode(lab) ? '' : `=${source}`);
}

export function hasPassed(lab: Lab): boolean {
  return read(`lab-${lab.number}-passed`) === 'yes';
}

export function notePassed(lab: Lab): void {
  write(`lab-${lab.number}-passed`, 'yes');
}

function read(name: string): string {
  return unstored.value[name] ?? recall(name) ?? '';
}

function write(name: string, value: string): void {
  remember(name, value);
  const { [name]: _, ...others } = unstored.peek();
  unstored.value = recall(name) === value ? others : { ...others, [name]: value };
}
