/**
 * The web UI's access token and its permissions. The token is stored per tab, and is not needed
 * while access control is off. `token-dialog.tsx` prompts for it when the replica requires one.
 */
import { signal } from '@preact/signals';
import { durationMs } from '../../client/duration.ts';
import { connect, SynodError } from '../../client/client.ts';
import { isObject } from '../../client/json.ts';
import { hasCode, isNotice } from '../../notices/notice.ts';
import { recall, remember } from '../app/memory.ts';
import { REPLICA_URL } from './replica-url.ts';
import { isAllowed, type Right, type Rule, ruleOf } from './rules.ts';

export interface Rights {
  /** Whether clients need a token. */
  readonly isOn: boolean;
  /** The token's name, or `undefined` if no token is in use. */
  readonly name: string | undefined;
  /** Tells apart the people who sign in with JWTs for the same token. */
  readonly subject?: string | undefined;
  readonly rules: readonly Rule[];
  /** The `Date.now()` at which the token is expected to expire, if it does. */
  readonly untilMs?: number | undefined;
}

/** Why the replica rejects a token. */
export type Rejection = 'unknown' | 'expired' | 'unchecked';

const ASK_MS = 3_000;
const AGAIN_MS = 1_000;
const NO_RIGHTS: Rights = { isOn: true, name: undefined, rules: [] };

/** Why the user is asked for a token; `undefined` while the dialog is closed. */
export const question = signal<'missing' | 'refused' | 'change' | undefined>(undefined);

/** The user's permissions, or `undefined` until loaded. The first subscriber triggers the load. */
export const rights = signal<Rights | undefined>(undefined, {
  watched: () => void loadRights(),
});

/** Whether the replica has said that the web UI's token has expired. */
export const isExpired = signal(false);

/** Incremented whenever the token changes, to invalidate data read with the old one. */
export const tokenChanges = signal(0);

let token = recall('token', 'sessionStorage') ?? '';
/** True if the user dismissed the token prompt, which then does not reopen automatically. */
let isDeclined = false;
let waiting: (() => void)[] = [];

/**
 * Whether the user has a permission, as far as the web UI knows. The replica enforces access; this
 * only avoids offering buttons that would fail.
 */
export function may(right: Right): boolean {
  const known = rights.value;
  return known === undefined || !known.isOn || isAllowed(known.rules, right);
}

/** Returns the token, or '' if none. Waits while the user is prompted for a required token. */
export async function currentToken(): Promise<string> {
  if (question.value === 'missing' || question.value === 'refused') {
    await new Promise<void>((resolve) => waiting.push(resolve));
  }
  return token;
}

/**
 * Handles a 401 for the token `used`. Returns whether to retry the request: either the token has
 * changed since, or the user is now being prompted for one.
 */
export function askForToken(used: string, hasExpired: boolean): boolean {
  if (used !== token) return true;
  isExpired.value = hasExpired;
  if (isDeclined) return false;
  question.value = used === '' ? 'missing' : 'refused';
  return true;
}

/** Prompts for a token when a screen needs one and the web UI has no valid one. */
export function askForFirstToken(): void {
  askForToken(token, isExpired.value);
}

/** Validates a token with the replica, and stores it if valid. Throws if the request fails. */
export async function offerToken(text: string): Promise<Rejection | 'accepted'> {
  // Tokens are printable ASCII. Other characters may not even be valid in a header.
  const granted = /^[!-~]+$/.test(text) ? await askForRights(text) : 'unknown';
  if (typeof granted === 'string') return granted;
  keep(text, granted);
  return 'accepted';
}

/** Switches to a renewed token, and closes any prompt that the old token triggered. */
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
  isExpired.value = false;
  rights.value = allowed;
  tokenChanges.value += 1;
}

/** Closes the token prompt and resumes requests. `hasDeclined` means going on without a token. */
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
    if (used !== token) return;
    isExpired.value = granted === 'expired';
    rights.value = typeof granted === 'string' ? NO_RIGHTS : granted;
  } catch {
    // The replica did not respond, so keep the last known permissions, if there are any.
    if (rights.peek() === undefined) setTimeout(() => void loadRights(), AGAIN_MS);
  }
}

/** Fetches a token's permissions, or the reason why the replica rejects it. */
async function askForRights(text: string): Promise<Rights | Rejection> {
  // Use a separate API client, because the shared client blocks while the token prompt is open.
  const own = connect(REPLICA_URL, { token: text || undefined, timeoutMs: ASK_MS });
  try {
    const { enabled, name, remaining, rules, subject } = await own.auth.self();
    const untilMs = remaining === undefined ? undefined : Date.now() + durationMs(remaining);
    return { isOn: enabled, name: name ?? undefined, subject, rules: rules.map(ruleOf), untilMs };
  } catch (error) {
    if (!(error instanceof SynodError)) throw error;
    if (hasCode(error.reasonCode, 'token_unchecked')) return 'unchecked';
    if (error.status !== 401) throw error;
    return rejectionIn(error.problem);
  }
}

/** Reads the reason from the body of a 401, which may also come from a proxy. */
export function rejectionIn(body: unknown): Rejection {
  const { reasonCode } = isObject(body) ? body : {};
  const reason = isNotice(reasonCode) ? reasonCode : undefined;
  return hasCode(reason, 'token_expired', 'old_secret_expired') ? 'expired' : 'unknown';
}
