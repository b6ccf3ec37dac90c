/**
 * The token of this web UI, and what it may do. It is kept for this tab only. While access control is
 * off, there is none. `token-dialog.tsx` asks the reader for it when the replica wants one.
 */
import { signal } from '@preact/signals';
import { connect, SynodError } from '../../client/client.ts';
import { recall, remember } from '../app/memory.ts';
import { REPLICA_URL } from './replica-url.ts';
import { isAllowed, type Right, type Rule, ruleOf } from './rules.ts';

export interface Rights {
  /** Whether clients need a token. */
  readonly isOn: boolean;
  /** Of the token; `undefined` if none is needed. */
  readonly name: string | undefined;
  readonly rules: readonly Rule[];
}

const ASK_MS = 3_000;
const NO_RIGHTS: Rights = { isOn: true, name: undefined, rules: [] };

/** Why the reader is asked for a token; `undefined` while the dialog is closed. */
export const question = signal<'missing' | 'refused' | 'change' | undefined>(undefined);

/** `undefined` until the replica has told. A component that reads it makes the web UI ask. */
export const rights = signal<Rights | undefined>(undefined, {
  watched: () => void loadRights(),
});

/** Grows with each new token, because what the web UI has read depends on it. */
export const tokenChanges = signal(0);

let token = recall('token', 'sessionStorage') ?? '';
/** The reader closed the dialog, so the web UI does not open it again by itself. */
let isDeclined = false;
let waiting: (() => void)[] = [];

/**
 * Whether the reader may do this, as far as the web UI knows. The replica decides; this only keeps
 * buttons away that would fail.
 */
export function may(right: Right): boolean {
  const known = rights.value;
  return known === undefined || !known.isOn || isAllowed(known.rules, right);
}

/** Waits while the reader is asked for a token that requests need. Empty if there is none. */
export async function currentToken(): Promise<string> {
  if (question.value === 'missing' || question.value === 'refused') {
    await new Promise<void>((resolve) => waiting.push(resolve));
  }
  return token;
}

/**
 * A request with this token was answered with 401. Returns whether it can be sent again: with a
 * token that came meanwhile, or with the one for which the reader is asked now.
 */
export function askForToken(used: string): boolean {
  if (used !== token) return true;
  if (isDeclined) return false;
  question.value = used === '' ? 'missing' : 'refused';
  return true;
}

/** A screen needs a token, and the web UI has no valid one. */
export function askForFirstToken(): void {
  askForToken(token);
}

/** Keeps the token if the replica knows it. Throws if the replica does not answer. */
export async function offerToken(text: string): Promise<boolean> {
  // No token has other characters, and a header could not hold them.
  const granted = /^[!-~]+$/.test(text) ? await askForRights(text) : undefined;
  if (granted === undefined) return false;
  keep(text, granted);
  return true;
}

/** The reader has renewed the token of this web UI. A request with the old one may have asked. */
export function adoptToken(text: string): void {
  keep(text, rights.value ?? NO_RIGHTS);
  closeQuestion(false);
}

export function forgetToken(): void {
  keep('', NO_RIGHTS);
}

function keep(text: string, allowed: Rights): void {
  token = text;
  remember('token', text, 'sessionStorage');
  rights.value = allowed;
  tokenChanges.value += 1;
}

/** `hasDeclined`: the reader continues without a token. */
export function closeQuestion(hasDeclined: boolean): void {
  isDeclined = hasDeclined;
  if (hasDeclined) forgetToken();
  question.value = undefined;
  for (const resume of waiting) resume();
  waiting = [];
}

export async function loadRights(): Promise<void> {
  const used = token;
  try {
    const granted = await askForRights(used);
    if (used === token) rights.value = granted ?? NO_RIGHTS;
  } catch {
    // The replica does not answer. What the web UI knew before is the best that it has.
  }
}

/** `undefined` if the replica does not know the token. */
async function askForRights(text: string): Promise<Rights | undefined> {
  // Not by the client of `connection.ts`, whose requests wait for this token.
  const own = connect(REPLICA_URL, { token: text || undefined, timeoutMs: ASK_MS });
  try {
    const { enabled, name, rules } = await own.auth.self();
    return { isOn: enabled, name: name ?? undefined, rules: rules.map(ruleOf) };
  } catch (error) {
    if (error instanceof SynodError && error.status === 401) return undefined;
    throw error;
  }
}
