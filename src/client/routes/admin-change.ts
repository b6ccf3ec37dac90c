/** The options that the changes of tokens, users and quotas share. */
import { TEXT } from '../arguments.ts';
import type { NoteOptions } from '../authorship.ts';
import { CALL, FLAG } from '../options.ts';
import type { CallOptions, Request } from '../requests.ts';
import { change, jsonBody } from './call.ts';

export interface Tagged {
  /** Pass it as `ifMatch` to change only what you have seen. */
  readonly etag: string;
}

export interface AdminOptions extends CallOptions, NoteOptions {
  readonly trace?: boolean | undefined;
}

export interface MatchOptions extends AdminOptions {
  /** The `etag` from the list. Throws `ConditionFailed` if it has changed, or the thing is gone. */
  readonly ifMatch?: string | undefined;
}

export interface AbsentOptions extends MatchOptions {
  /** Throws `ConditionFailed` if the quota exists. */
  readonly ifAbsent?: boolean | undefined;
}

export const ADMIN = { note: TEXT, trace: FLAG, ...CALL };
export const MATCH = { ifMatch: TEXT, ...ADMIN };

export function adminChange(
  { json, method, path, query }: Pick<Request, 'method' | 'path' | 'query'> & { json?: object },
  options: AbsentOptions = {},
): Request {
  const { ifAbsent, ifMatch, note, trace } = options;
  const content = json && jsonBody(json);
  return {
    ...change(method, path, options),
    ...content,
    query: { ...query, note, trace },
    headers: {
      ...content?.headers,
      'if-match': ifMatch === undefined ? undefined : `"${ifMatch}"`,
      'if-none-match': String(ifAbsent) === 'true' ? '*' : undefined,
    },
  };
}
