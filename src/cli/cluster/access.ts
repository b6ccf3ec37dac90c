/** `synod access`: tokens, and what each of them may do. */
import { existsSync, writeFileSync } from 'node:fs';
import { isObject, type JsonObject, listIn, objectOf, textIn } from '../../client/json.ts';
import { messageOf } from '../../config/unknown-values.ts';
import { needWholeOutput } from '../../process/lost-output.ts';
import type { Call } from '../command-tree.ts';
import { parseWhole } from '../durations.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import type { Session } from '../session.ts';

export interface TokenFileOptions {
  /** Gets the text of the token, readable only by its owner. */
  readonly output?: string;
}
export interface RuleOptions {
  readonly read?: readonly string[];
  readonly write?: readonly string[];
  readonly rate?: string;
}
export interface RemoveOptions {
  readonly yes?: boolean;
}

const TOKENS = '/v1/access/tokens';
const HEAD = ['TOKEN', 'MAY', 'REQUESTS/S'];
const WITH_PREFIX = /^(keys|locks)(?::(.*))?$/s;
const WHOLE = /^(leases|cluster|access)$/;
const JSON_TYPE = { 'content-type': 'application/json' };

export async function access({ session }: Call<object>): Promise<void> {
  const listed: unknown[] = [];
  let enabled = false;
  for await (const page of session.pages('/v1/access')) {
    enabled = page['enabled'] === true;
    listed.push(...listIn(page, 'tokens'));
  }
  if (session.isJson) return session.out.line(JSON.stringify({ enabled, tokens: listed }));
  if (!enabled) {
    session.out.note('Access control is off: everybody who reaches a replica may do everything.');
    session.out.note('An admin token turns it on: adminTokenFile or SYNOD_ADMIN_TOKEN.');
  }
  const tokens = listed.map(objectOf);
  if (tokens.length > 0) session.out.table(HEAD, tokens.map(rowOf));
}

export async function self({ session }: Call<object>): Promise<void> {
  const answer = await session.read('/v1/access/self');
  if (session.isJson) return session.out.line(answer.text);
  const json = objectOf(answer.json());
  const name = typeof json['name'] === 'string' ? json['name'] : 'everybody';
  session.out.fields(name, rulesIn(json));
}

export function turnOn({ session }: Call<object>): Promise<void> {
  return turn(session, true);
}

export async function turnOff({ options, session }: Call<RemoveOptions>): Promise<void> {
  const question = 'Turn access control off? Whoever reaches a replica may do everything then.';
  await session.confirm(question, options);
  await turn(session, false);
}

async function turn(session: Session, enabled: boolean): Promise<void> {
  const answer = await session.write('PUT', '/v1/access', {
    headers: JSON_TYPE,
    body: JSON.stringify({ enabled }),
    undone: 'not changed',
    check: ['access'],
  });
  const text = enabled ? 'access control is on: clients need a token' : 'access control is off';
  session.out.line(session.isJson ? answer.text : text);
}

export async function addToken(call: Call<RuleOptions & TokenFileOptions>): Promise<void> {
  const { args, options, session } = call;
  const [name = ''] = args;
  refuseExisting(options);
  const answer = await session.write('POST', TOKENS, {
    headers: JSON_TYPE,
    body: JSON.stringify({ name, ...rulesAndRate(options) }),
    undone: 'no token was made',
    check: ['access'],
  });
  await showToken(call, answer);
}

export async function changeToken({ args, options, session }: Call<RuleOptions>): Promise<void> {
  const [name = ''] = args;
  const answer = await session.write('PUT', tokenPath(name), {
    headers: JSON_TYPE,
    body: JSON.stringify(rulesAndRate(options)),
    undone: 'not changed',
    check: ['access'],
  });
  if (session.isJson) return session.out.line(answer.text);
  session.out.fields(name, rulesIn(objectOf(answer.json())));
}

export async function renewToken(call: Call<TokenFileOptions>): Promise<void> {
  const [name = ''] = call.args;
  refuseExisting(call.options);
  const answer = await call.session.write('POST', `${tokenPath(name)}/renew`, {
    undone: 'not renewed',
    check: ['access'],
  });
  await showToken(call, answer);
}

export async function removeToken({ args, options, session }: Call<RemoveOptions>): Promise<void> {
  const [name = ''] = args;
  await session.confirm(
    `Remove the token "${name}"? Whoever uses it is shut out at once.`,
    options,
  );
  const check = ['access'];
  const answer = await session.write('DELETE', tokenPath(name), { undone: 'not removed', check });
  if (session.isJson) return session.out.line(answer.text);
  session.out.line(`the token "${name}" was removed`);
}

/** Before anything is changed: the old text of a token ends when there is a new one. */
function refuseExisting({ output }: TokenFileOptions): void {
  if (output === undefined || output === '-' || !existsSync(output)) return;
  throw new UsageError(`--output: ${output} exists: name a new file, or - for standard output`);
}

/** The server knows only its hash, so this is the only time that the text can be seen. */
async function showToken(
  { options, session }: Call<TokenFileOptions>,
  answer: { readonly text: string; json(): unknown },
): Promise<void> {
  const json = objectOf(answer.json());
  const token = textIn(json, 'token');
  const { output } = options;
  needWholeOutput('the new token is lost: get another with "synod access renew NAME"');
  if (output !== undefined && output !== '-') {
    try {
      writeFileSync(output, `${token}\n`, { mode: 0o600, flag: 'wx' });
    } catch (error) {
      session.out.line(token);
      const why = messageOf(error);
      const hint = 'it is printed instead: keep it, because it cannot be shown again';
      throw new CommandError(EXIT.failed, `there is a new token, but no file: ${why}`, [hint]);
    }
    session.out.note(`The token is in ${output}. Use it with --token-file or SYNOD_TOKEN_FILE.`);
    if (session.isJson) session.out.json({ ...json, token: undefined, file: output });
    return;
  }
  session.out.line(session.isJson ? answer.text : token);
  session.out.note('Keep this token: it cannot be shown again.');
}

function tokenPath(name: string): string {
  if (name === '') throw new UsageError('the name of the token is missing');
  return `${TOKENS}/${encodeURIComponent(name)}`;
}

function rulesAndRate({ rate, read = [], write = [] }: RuleOptions): JsonObject {
  const rules = [
    ...read.map((what) => ruleOf('read', what)),
    ...write.map((what) => ruleOf('write', what)),
  ];
  if (rules.length === 0) {
    throw new UsageError('a token needs a rule: --read or --write, such as --write keys:app/');
  }
  return {
    rules,
    ...(rate !== undefined && { ratePerSecond: parseWhole('--rate', rate, 1) }),
  };
}

function ruleOf(allow: 'read' | 'write', what: string): JsonObject {
  const [, kind, prefix = ''] = WITH_PREFIX.exec(what) ?? [];
  if (kind !== undefined) return { allow, [kind]: prefix };
  if (WHOLE.test(what)) return { allow, [what]: true };
  throw new UsageError(
    `--${allow}: "${what}" is none of keys:PREFIX, locks:PREFIX, leases, cluster and access`,
  );
}

function rowOf(token: JsonObject): readonly string[] {
  const { name, ratePerSecond = 'any number' } = token;
  return [String(name), rulesIn(token), String(ratePerSecond)];
}

function rulesIn({ rules }: JsonObject): string {
  return (Array.isArray(rules) ? rules : []).filter(isObject).map(tellRule).join(', ');
}

function tellRule({ allow, ...what }: JsonObject): string {
  const [[kind, prefix] = ['', '']] = Object.entries(what);
  const which = typeof prefix === 'string' && prefix !== '' ? `${kind}:${prefix}` : kind;
  return `${String(allow)} ${which}`;
}
