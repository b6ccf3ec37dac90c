/** Stores the CLI's contexts: named clusters, each with its endpoints and credential files. */
import path from 'node:path';
import { isObject } from '../client/json.ts';
import { nearestOf } from '../config/nearest-name.ts';
import { readFileText } from '../config/text-encoding.ts';
import { messageOf } from '../runtime/errors.ts';
import { UsageError } from '../process/exit-status.ts';
import type { CredentialFiles } from './credentials.ts';
import { makeFolder, replaceFile } from '../runtime/user-files.ts';

export interface Context extends CredentialFiles {
  readonly name: string;
  readonly endpoints: readonly string[];
}

export interface Contexts {
  /** The name of the current context, or `LOCAL` if none is selected. */
  readonly current: string;
  readonly contexts: readonly Context[];
}

/** The reserved context name for the local cluster that `synod dev` runs. */
export const LOCAL = 'local';
const FILES = ['tokenFile', 'cacert', 'cert', 'key'];

export function contextsFile({ HOME, XDG_CONFIG_HOME }: NodeJS.ProcessEnv): string {
  const home = (): string => HOME || process.getBuiltinModule('node:os').homedir();
  return path.join(XDG_CONFIG_HOME || path.join(home(), '.config'), 'synod', 'contexts.json');
}

export function readContexts(environment: NodeJS.ProcessEnv): Contexts {
  let file = 'the contexts file';
  try {
    file = contextsFile(environment);
    const json: unknown = JSON.parse(readFileText(file));
    if (isContexts(json)) return json;
    throw new Error('it is not a list of contexts');
  } catch (error) {
    // A service account may have no home directory, or no access to it.
    const code = isObject(error) ? String(error['code']) : '';
    const isAbsent = /^(ENOENT|ENOTDIR|ERR_SYSTEM_ERROR)$/.test(code);
    if (isAbsent || (code === 'EACCES' && !isVisible(file)))
      return { current: LOCAL, contexts: [] };
    throw new UsageError(`cannot read ${file}: ${messageOf(error)}`, 'correct it, or delete it');
  }
}

function isVisible(file: string): boolean {
  return process.getBuiltinModule('node:fs').existsSync(file);
}

function isContexts(json: unknown): json is Contexts {
  const { contexts, current } = isObject(json) ? json : {};
  return typeof current === 'string' && Array.isArray(contexts) && contexts.every(isContext);
}

function isContext(json: unknown): boolean {
  const { endpoints, name, ...files } = isObject(json) ? json : {};
  const isList = Array.isArray(endpoints) && endpoints.length > 0;
  return (
    isList &&
    Object.keys(files).every((field) => FILES.includes(field)) &&
    [name, ...endpoints, ...Object.values(files)].every((text) => typeof text === 'string')
  );
}

export function writeContexts(environment: NodeJS.ProcessEnv, contexts: Contexts): void {
  const file = contextsFile(environment);
  makeFolder(path.dirname(file));
  replaceFile({ path: file, content: `${JSON.stringify(contexts, undefined, 2)}\n` });
}

/** Returns the context list with `context` added, replacing any entry of the same name. */
export function withContext({ contexts }: Contexts, context: Context): readonly Context[] {
  const others = contexts.filter(({ name }) => name !== context.name);
  return [...others, context].toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** Looks up a context. Returns `undefined` for `LOCAL`, and throws for an unknown name. */
export function contextNamed({ contexts }: Contexts, name: string): Context | undefined {
  const found = contexts.find((context) => context.name === name);
  if (found !== undefined || name === LOCAL) return found;
  const names = [LOCAL, ...contexts.map((context) => context.name)];
  throw new UsageError(
    `there is no context "${name}"${nearestOf(name, names)}`,
    'list them:  synod context list',
  );
}

export function checkContextName(name: string): void {
  if (name === LOCAL) throw new UsageError(`"${LOCAL}" is reserved: use another name`);
  if (/^[\p{L}\p{N}_][\p{L}\p{N}_.-]*$/u.test(name)) return;
  throw new UsageError(`"${name}" cannot be the name of a context: use letters, digits, - and _`);
}
