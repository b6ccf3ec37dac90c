/** Converts API errors into user-facing explanations with advice. */
import { SynodError } from '../../client/errors.ts';
import { filled, type Notice, type NoticeCode } from '../../notices/notice.ts';
import { language } from '../app/language.ts';
import { refusalText } from '../quotas/quota-name.ts';
import { withCliCommands } from './cli-commands.ts';
import { inChinese } from './notice-text.ts';
import { type Advice, ADVICE, IN_CHINESE } from './problem-texts.ts';

export interface Explanation {
  readonly what: string;
  /** What the user should do about the error. May be empty. */
  readonly advice: string;
  /** The original error message, always in English. Set only if `what` does not contain it. */
  readonly detail: string | undefined;
}

/** An error whose message is a complete explanation in the user's language. */
export class UiError extends Error {}

export function explain(error: unknown): Explanation {
  if (error instanceof UiError) return { what: error.message, advice: '', detail: undefined };
  const isChinese = language.value === 'zh-CN';
  const advice = adviceFor(error)?.[isChinese ? 1 : 0] ?? '';
  if (!(error instanceof SynodError)) {
    const detail = error instanceof Error ? error.message : String(error);
    return isChinese
      ? { what: 'Web UI 遇到了一个错误。', advice, detail }
      : { what: sentence(detail), advice, detail: undefined };
  }
  if (error.code === 'quota_exceeded')
    return { what: refusalText(error), advice, detail: undefined };
  const translated = isChinese ? IN_CHINESE.get(error.code) : undefined;
  if (translated === undefined)
    return { what: sentence(withCliCommands(error.detail)), advice, detail: undefined };
  // The text for 401 already says why.
  const why =
    (error.status === 409 || error.status === 403) && error.reasonCode
      ? noticeSentence(error.reasonCode)
      : '';
  return { what: translated + why, advice, detail: withCliCommands(error.detail) };
}

function adviceFor(error: unknown): Advice | undefined {
  if (!(error instanceof SynodError)) return undefined;
  // An unknown outcome takes priority over the error code: the change may have been applied.
  const known = ADVICE.get(error.outcome === 'unknown' ? 'unknown' : error.code);
  if (known !== undefined) return known;
  return error.retryable ? ADVICE.get('retryable') : undefined;
}

/** Capitalizes an API error detail and adds a full stop. */
export function sentence(text: string): string {
  // A URL and the name of a setting keep their case.
  const first = /^https?:|^[a-z]+(?:\.[a-z]|[A-Z])/.test(text)
    ? text.charAt(0)
    : text.charAt(0).toUpperCase();
  return `${first}${text.slice(1)}${/[.!?]$/.test(text) ? '' : '.'}`;
}

/** The web UI's own English, where a page or a link takes the place of details and commands. */
const OWN_ENGLISH: ReadonlyMap<string, string> = new Map<NoticeCode, string>([
  [
    'upgrade_ready',
    'The upgrade is not finished: every replica runs the new version, but the cluster does not use its new features yet.',
  ],
  [
    'read_lease_missing',
    'Replica {replica} stays without its read lease, and can stall writes at each failover. Check that it runs, and that its disk and its link are fast enough for the length of the lease.',
  ],
  [
    'backup_overdue',
    'Backups have stopped. Check that “synod backup” is running, and read its log.',
  ],
  [
    'token_expiring',
    'The token “{name}” is in use, and expires soon. Renew it with an overlap, and give its clients the new secret.',
  ],
  [
    'token_expired',
    'The token “{name}” has expired, and its clients are refused. Renew it, and give them the new secret.',
  ],
]);

export function noticeSentence(told: Notice): string {
  return withCliCommands(inOwnWords(told));
}

function inOwnWords(told: Notice): string {
  if (language.value === 'zh-CN') return `${inChinese(told)}。`;
  const own = OWN_ENGLISH.get(told.code);
  return own === undefined ? sentence(told.text) : filled(own, (name) => String(told.values[name]));
}
