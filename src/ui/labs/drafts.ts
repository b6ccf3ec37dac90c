/** Saves the user's code and pass status for each lab in browser storage. */
import { signal } from '@preact/signals';
import type { Lab } from '../../course/labs.ts';
import { language } from '../app/language.ts';
import { recall, remember } from '../app/memory.ts';

/** The exercises' starter code by file name, injected by `scripts/bundle-ui.mjs`. */
declare const LAB_EXERCISES: Readonly<Record<string, string>>;

/** Matches an exercise's header comment, which is about `npm run lab` and is hidden here. */
const FIRST_COMMENT = /^\/\*\*.*?\*\/\s*/s;
const CHINESE = /\p{Script=Han}/u;

/** An in-memory copy of everything saved since page load, in case storage is unavailable. */
const saved = signal<Readonly<Record<string, string>>>({});
/** False if the latest write to browser storage failed. */
export const isKept = signal(true);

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
  return saved.value[name] ?? recall(name) ?? '';
}

function write(name: string, value: string): void {
  remember(name, value);
  isKept.value = recall(name) === value;
  saved.value = { ...saved.value, [name]: value };
}
