/** `synod context` and its subcommands. */
import path from 'node:path';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import type { Call } from '../command-tree.ts';
import {
  checkContextName,
  contextNamed,
  LOCAL,
  readContexts,
  withContext,
  writeContexts,
} from '../contexts.ts';
import { Credentials } from '../credentials.ts';
import { endpointsOf } from '../destination.ts';
import type { Output } from '../output.ts';
import { forgetRunningDev } from '../running-dev.ts';
import type { SessionOptions } from '../session.ts';
import { viewCluster } from './cluster-view.ts';

/** Context commands run without a session, so they work whatever the current context is. */
interface LocalCall {
  readonly name: string;
  readonly options: SessionOptions & { readonly force?: boolean };
  readonly out: Output;
}

const HEAD = ['CURRENT', 'NAME', 'ENDPOINTS', 'TOKEN FILE'];

export function list({ options, out }: LocalCall): void {
  const saved = readContexts(process.env);
  if (options.json === true) return out.json(saved);
  const local = { name: LOCAL, endpoints: endpointsOf(undefined), tokenFile: '' };
  const rows = [local, ...saved.contexts].map(({ endpoints, name, tokenFile = '' }) => [
    name === saved.current ? '*' : '',
    name,
    endpoints.join(','),
    tokenFile,
  ]);
  out.table(HEAD, rows);
  noteVariables(out);
}

/** Saves a new context from the command's options and environment variables. */
export function add({ name, options, out }: LocalCall): void {
  checkContextName(name);
  const given = options.endpoints ?? process.env['SYNOD_ENDPOINTS'];
  if (!given) throw new UsageError('a context needs the URLs of its replicas: give --endpoints');
  const saved = readContexts(process.env);
  if (saved.contexts.some((context) => context.name === name) && options.force !== true) {
    throw new CommandError(EXIT.failed, `the context "${name}" exists`, ['replace it:  --force']);
  }
  const credentials = new Credentials(options, process.env, (text) => out.note(text));
  credentials.open();
  const files = Object.entries(credentials.files).flatMap(([field, file]) =>
    file === undefined ? [] : [[field, path.resolve(file)]],
  );
  const endpoints = endpointsOf(given, credentials);
  const context = { name, endpoints, ...Object.fromEntries(files) };
  // Only the first context becomes current automatically, so the target never changes by surprise.
  const current = saved.contexts.length === 0 ? name : saved.current;
  writeContexts(process.env, { current, contexts: withContext(saved, context) });
  if (options.json === true) return out.json(context);
  if (current === name) out.line(`commands now go to "${name}"`);
  else out.line(`added; to use it:  synod context use ${name}`);
}

export function use({ name, options, out }: LocalCall): void {
  const saved = readContexts(process.env);
  const context = contextNamed(saved, name);
  writeContexts(process.env, { ...saved, current: name });
  if (context !== undefined) forgetRunningDev();
  if (options.json === true) out.json({ current: name });
  else out.line(`commands now go to "${name}"`);
  noteVariables(out);
}

export function remove({ name, options, out }: LocalCall): void {
  const saved = readContexts(process.env);
  const context = contextNamed(saved, name);
  if (context === undefined) throw new UsageError(`"${LOCAL}" cannot be removed`);
  const current = saved.current === name ? LOCAL : saved.current;
  const contexts = saved.contexts.filter((other) => other !== context);
  writeContexts(process.env, { current, contexts });
  if (options.json === true) out.json({ current });
  else out.line(`removed; commands go to "${current}"`);
}

export async function sync({ session }: Call<object>): Promise<void> {
  const { context, out } = session;
  if (context === undefined) {
    throw new UsageError('no context is in use', 'list them:  synod context list');
  }
  const endpoints = (await viewCluster(session)).members.map(({ clientUrl }) => clientUrl);
  const saved = readContexts(process.env);
  writeContexts(process.env, { ...saved, contexts: withContext(saved, { ...context, endpoints }) });
  if (session.isJson) out.json({ ...context, endpoints });
  else out.fields(context.name, endpoints.join(','));
}

export function noteVariables(out: Output): void {
  for (const variable of ['SYNOD_CONTEXT', 'SYNOD_ENDPOINTS']) {
    if (process.env[variable]) out.note(`Warning: ${variable} is set, and overrides the context.`);
  }
}
