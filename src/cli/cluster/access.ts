/** `synod access`: tokens, and what each of them may do. */
import { existsSync, rmSync } from 'node:fs';
import { durationMs } from '../../client/duration.ts';
import {
  type IssuedToken,
  type ListedToken,
  type EtcdUser,
  type OwnRule,
  type Permissions,
  type Rates,
  type RatesChange,
  type Rule,
} from '../../client/routes/auth.ts';
import { USER_MARK } from '../../kv/access/users.ts';
import { messageOf } from '../../runtime/errors.ts';
import { needWholeOutput } from '../../process/lost-output.ts';
import type { Call, MatchOption } from '../command-tree.ts';
import { parseDuration, parseWhole, roundedDuration } from '../durations.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { noteStraySpace } from '../keys/meant-prefix.ts';
import type { Session } from '../session.ts';
import { limitText, parseSize } from '../sizes.ts';
import { ruleOf } from './rule-text.ts';
import { createFile } from '../../runtime/user-files.ts';

export interface TokenFileOptions {
  /** The file to write the token to. Only its owner can read it. */
  readonly output?: string;
}
export interface RuleOptions extends MatchOption {
  readonly read?: readonly string[];
  readonly write?: readonly string[];
  readonly rate?: string;
  readonly byteRate?: string;
}
export interface ExpiryOptions extends MatchOption {
  readonly ttl?: string;
  readonly overlap?: string;
}
export interface RemoveOptions extends MatchOption {
  readonly yes?: boolean;
}

const HEAD = ['TOKEN', 'MAY', 'REQUESTS/S', 'EXPIRES', 'BYTES/S', 'ETAG'];
const USERS_HEAD = ['USER', 'REQUESTS/S', 'BYTES/S'];
const UNLIMITED = 'any number';
const NONE = 'none';
const CHECK = ['access'];

export async function access({ session }: Call<object>): Promise<void> {
  const tokens: ListedToken[] = [];
  let enabled = false;
  for await (const page of session.pages(({ auth }, call) => auth.status(call))) {
    enabled = page.enabled;
    tokens.push(...page.tokens);
  }
  if (session.isJson) return session.out.json({ enabled, tokens });
  if (!enabled) {
    session.out.note('Access control is off: everybody who reaches a replica may do everything.');
    session.out.note('An admin token turns it on: adminTokenFile or SYNOD_ADMIN_TOKEN.');
  }
  if (tokens.length > 0)
    session.out.table(
      HEAD,
      tokens.map((token) => rowOf(session, token)),
    );
  const declared = tokens.filter((token) => token.declared).map(({ name }) => name);
  if (declared.length > 0)
    session.out.note(
      `Declared by a program, such as the Helm chart, which undoes changes by hand: ${declared.join(', ')}`,
    );
}

export async function listUsers({ session }: Call<object>): Promise<void> {
  const listed = await session.read(({ auth }, call) => auth.userList(call));
  if (session.isJson) return session.out.json(listed);
  if (listed.users.length === 0)
    return session.out.note('There are no users: "etcdctl user add" makes one.');
  session.out.table(
    [...USERS_HEAD, 'ETAG'],
    listed.users.map((user) => [...userRow(session, user), user.etag]),
  );
}

export async function self({ session }: Call<object>): Promise<void> {
  const own = await session.read(({ auth }, call) => auth.self(call));
  if (session.isJson) return session.out.json(own);
  session.out.fields(own.name ?? 'everybody', rulesIn(session, own));
  if (own.remaining !== undefined)
    session.out.note(`This token expires in ${roundedDuration(own.remaining)}.`);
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
  const result = await session.write({ undone: 'not changed', check: CHECK }, ({ auth }, call) =>
    enabled ? auth.enable(call) : auth.disable(call),
  );
  const text = enabled ? 'access control is on: clients need a token' : 'access control is off';
  session.out.line(session.isJson ? JSON.stringify(result) : text);
}

export async function addToken(
  call: Call<ExpiryOptions & RuleOptions & TokenFileOptions>,
): Promise<void> {
  const { args, options, session } = call;
  const [name = ''] = args;
  const rules = rulesOf(options);
  if (rules === undefined)
    throw new UsageError('a token needs a rule: --read or --write, such as --write keys:app/');
  const { bytesPerSecond, ratePerSecond } = ratesIn(options);
  const token = {
    name,
    rules,
    ratePerSecond: ratePerSecond ?? undefined,
    bytesPerSecond: bytesPerSecond ?? undefined,
    ttl: durationOf('--ttl', options.ttl),
  };
  prepareOutput(call);
  const write = { undone: 'no token was created', check: CHECK };
  showToken(call, await session.write(write, ({ auth }, given) => auth.tokenAdd(token, given)));
  noteTtl(session, token.ttl);
  noteOddPrefixes(session, rules);
  if (token.ttl !== undefined && options.write?.includes('access') === true)
    session.out.note('Warning: this token can renew itself, and make tokens that never expire.');
}

export async function changeToken({ args, options, session }: Call<RuleOptions>): Promise<void> {
  const name = tokenName(args);
  const [rules, rates] = [rulesOf(options), ratesIn(options)];
  if (rules === undefined && Object.keys(rates).length === 0)
    throw new UsageError('say what to change:  --read, --write, --rate or --byte-rate');
  if (name.startsWith(USER_MARK)) return changeUser(session, name.slice(USER_MARK.length), options);
  const token = await session.write({ undone: 'not changed', check: CHECK }, ({ auth }, call) =>
    auth.tokenUpdate(name, { rules, ...rates }, { ...call, ifMatch: options.ifMatch }),
  );
  noteOddPrefixes(session, rules);
  if (session.isJson) return session.out.json(token);
  session.out.fields(name, rulesIn(session, token));
}

async function changeUser(session: Session, name: string, options: RuleOptions): Promise<void> {
  if (name === '') throw new UsageError('the name of the user is missing');
  if ((options.read ?? options.write) !== undefined)
    throw new UsageError(
      'a user takes only --rate and --byte-rate: "etcdctl role" changes its rights',
    );
  const rates = ratesIn(options);
  const write = { undone: 'not changed', check: ['access', 'users'] };
  const user = await session.write(write, ({ auth }, call) =>
    auth.userSetRates(name, rates, { ...call, ifMatch: options.ifMatch }),
  );
  if (session.isJson) return session.out.json(user);
  session.out.table(USERS_HEAD, [userRow(session, user)]);
}

export async function renewToken(call: Call<ExpiryOptions & TokenFileOptions>): Promise<void> {
  const { args, options, session } = call;
  const name = tokenName(args);
  const ttl = durationOf('--ttl', options.ttl);
  const overlap = durationOf('--overlap', options.overlap);
  prepareOutput(call);
  // Read first: a token that renews itself may be refused afterwards.
  const before = session.isCurl ? undefined : await findToken(session, name);
  const issued = await session.write({ undone: 'not renewed', check: CHECK }, ({ auth }, given) =>
    auth.tokenRenew(name, { ...given, ttl, overlap, ifMatch: options.ifMatch }),
  );
  showToken(call, issued);
  noteTtl(session, ttl ?? before?.ttl);
  if (overlap !== undefined && before !== undefined)
    session.out.note(overlapSentence(overlap, before));
}

export async function removeToken({ args, options, session }: Call<RemoveOptions>): Promise<void> {
  const name = tokenName(args);
  await session.confirm(
    `Remove the token "${name}"? Its clients lose access immediately.`,
    options,
  );
  const result = await session.write({ undone: 'not removed', check: CHECK }, ({ auth }, call) =>
    auth.tokenDelete(name, { ...call, ifMatch: options.ifMatch }),
  );
  if (session.isJson) return session.out.json(result);
  session.out.line(`the token "${name}" was removed`);
}

/** Checks the output file before any change, because renewing a token revokes the old secret. */
function prepareOutput({ options: { output }, session }: Call<TokenFileOptions>): void {
  if (output === undefined || output === '-') {
    try {
      if (!session.isCurl) session.out.makePrivate();
      return;
    } catch (error) {
      throw new UsageError(
        `others can read the file of standard output, so no token has changed: ${messageOf(error)}`,
        'name a new file:  --output FILE',
      );
    }
  }
  if (existsSync(output))
    throw new UsageError(`--output: ${output} exists: name a new file, or - for standard output`);
  try {
    createFile({ path: output, content: '\n' });
    rmSync(output);
  } catch (error) {
    throw new UsageError(
      `--output: cannot write the file, so no token has changed: ${messageOf(error)}`,
    );
  }
}

async function findToken(session: Session, name: string): Promise<ListedToken | undefined> {
  for await (const { tokens } of session.pages(({ auth }, call) => auth.status(call))) {
    const token = tokens.find((one) => one.name === name);
    if (token !== undefined) return token;
  }
  return undefined;
}

function noteTtl({ out }: Session, ttl: string | undefined): void {
  if (ttl !== undefined) out.note(`The token expires in ${roundedDuration(ttl)}.`);
}

function noteOddPrefixes(session: Session, rules: readonly Rule[] = []): void {
  for (const { keys, locks } of rules) {
    const prefix = keys ?? locks ?? '';
    noteStraySpace(session, prefix, 'give it without the space with "synod access change"');
    if (prefix.includes('*'))
      session.out.note(
        `Warning: * is not a wildcard, so the rule on ${prefix} covers only names that contain it. If you meant a pattern, give the text before the * with "${session.out.command('access', 'change')}".`,
      );
  }
}

function overlapSentence(overlap: string, { expired, remaining = overlap }: ListedToken): string {
  if (expired) return 'Warning: there is no overlap, because the old secret has expired.';
  return durationMs(remaining) < durationMs(overlap)
    ? `Warning: the overlap is only ${roundedDuration(remaining)}, because the old secret expires then.`
    : `The old secret expires in ${roundedDuration(overlap)}.`;
}

/** Prints or saves a new token. The server stores only its hash, so it cannot be shown again. */
function showToken({ options, session }: Call<TokenFileOptions>, issued: IssuedToken): void {
  const { token } = issued;
  const { output } = options;
  needWholeOutput(
    session.out.advice('the new token is lost: get another with "synod access renew NAME"'),
  );
  if (output !== undefined && output !== '-') {
    try {
      createFile({ path: output, content: `${token}\n` });
    } catch (error) {
      session.out.makePrivate();
      session.out.line(token);
      const why = messageOf(error);
      const hint = 'it is printed instead: keep it, because it cannot be shown again';
      throw new CommandError(EXIT.failed, `token created, but not saved: ${why}`, [hint]);
    }
    session.out.note(`The token is in ${output}. Use it with --token-file or SYNOD_TOKEN_FILE.`);
    if (session.isJson) session.out.json({ ...issued, token: undefined, file: output });
    return;
  }
  session.out.line(session.isJson ? JSON.stringify(issued) : token);
  session.out.note('Keep this token: it cannot be shown again.');
}

function tokenName([name = '']: readonly string[]): string {
  if (name === '') throw new UsageError('the name of the token is missing');
  return name;
}

/** Checks a duration, and writes it as the API does in its responses. */
function durationOf(option: string, text: string | undefined): string | undefined {
  if (text === undefined) return undefined;
  const ms = parseDuration(option, text);
  return ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`;
}

/** Returns `undefined` if the options name no rule. */
function rulesOf({ read = [], write = [] }: RuleOptions): readonly Rule[] | undefined {
  const rules = [
    ...read.map((what) => ruleOf('read', what)),
    ...write.map((what) => ruleOf('write', what)),
  ];
  return rules.length === 0 ? undefined : rules;
}

/** Has a field for each rate that the options name. It is `null` for no limit. */
function ratesIn({ byteRate, rate }: RuleOptions): RatesChange {
  const bytes =
    byteRate === undefined || byteRate === NONE ? null : parseSize('--byte-rate', byteRate);
  if (bytes === 0) throw new UsageError('--byte-rate must be at least 1, or none for no limit');
  return {
    ...(rate !== undefined && {
      ratePerSecond: rate === NONE ? null : parseWhole('--rate', rate, 1),
    }),
    ...(byteRate !== undefined && { bytesPerSecond: bytes }),
  };
}

function rowOf(session: Session, token: ListedToken): readonly string[] {
  const [requests, bytes] = rateTexts(session, token);
  return [token.name, rulesIn(session, token), requests, expiryOf(token), bytes, token.etag];
}

function userRow(session: Session, user: EtcdUser): readonly string[] {
  return [USER_MARK + user.name, ...rateTexts(session, user)];
}

function rateTexts({ out }: Session, { bytesPerSecond, ratePerSecond }: Rates): [string, string] {
  const bytes = out.isTerminal && bytesPerSecond ? limitText(bytesPerSecond) : bytesPerSecond;
  return [String(ratePerSecond ?? UNLIMITED), String(bytes ?? UNLIMITED)];
}

function expiryOf({ expired, overlapRemaining, remaining }: ListedToken): string {
  const when = remaining === undefined ? 'never' : `in ${roundedDuration(remaining)}`;
  const old =
    overlapRemaining === undefined ? '' : ` (old secret: in ${roundedDuration(overlapRemaining)})`;
  return (expired ? 'expired' : when) + old;
}

function rulesIn(session: Session, { rules }: Permissions): string {
  return rules.map((rule) => tellRule(session, rule)).join(', ');
}

function tellRule({ out }: Session, { allow, range, withoutRead, ...what }: OwnRule): string {
  if (range !== undefined) {
    const bounds = [range.start ?? range.start64, range.end ?? range.end64].join('..');
    return `${allow}${withoutRead ? ' only' : ''} keys ${bounds.replaceAll('\0', '\\0')}`;
  }
  if (what.ownLeases) return `${allow} leases:own`;
  const [[kind, prefix] = ['', '']] = Object.entries(what);
  const which = typeof prefix === 'string' && prefix !== '' ? `${kind}:${out.name(prefix)}` : kind;
  return `${allow} ${which}`;
}
