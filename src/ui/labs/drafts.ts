/** The reader's code for each lab, and whether it has passed. The browser keeps both. */
import { signal } from '@preact/signals';
import type { Lab } from '../../course/labs.ts';
import { language } from '../app/language.ts';
import { recall, remember } from '../app/memory.ts';

/** The broken files by name, from `scripts/bundle-ui.mjs`. */
declare const LAB_EXERCISES: Readonly<Record<string, string>>;

/** It explains `npm run lab`. */
const FIRST_COMMENT = /^\/\*\*.*?\*\/\s*/s;
const CHINESE = /\p{Script=Han}/u;

/** What was saved since the page was loaded, in case the browser keeps nothing. */
const saved = signal<Readonly<Record<string, string>>>({});
/** False once the browser has refused to keep something. */
export const isKept = signal(true);

/** The broken file, with its comments in the reader's language only. */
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

/** `undefined` while the reader has changed nothing. */
export function draftOf(lab: Lab): string | undefined {
  // A mark comes first, because a draft can be empty too.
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
