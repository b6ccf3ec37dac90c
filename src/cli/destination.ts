/** Resolves the target cluster: options override environment variables, which override contexts. */
import path from 'node:path';
import { endpointsIn, FILE_VARIABLES, type Secrets, withScheme } from '../client/environment.ts';
import type { ClusterOptions } from '../client/printed-commands.ts';
import { UsageError } from '../process/exit-status.ts';
import { type Context, contextNamed, LOCAL, readContexts } from './contexts.ts';
import { type CredentialFiles, Credentials } from './credentials.ts';

export interface DestinationOptions extends CredentialFiles {
  readonly endpoints?: string;
  readonly context?: string;
}

export interface Destination {
  readonly endpoints: readonly string[];
  readonly credentials: Credentials;
  /** The context in use, if any. */
  readonly context: Context | undefined;
  /** Whether it is in use only because it is the current one. */
  readonly isImplied: boolean;
  /** The options that lead here, also from a shell with other variables or another context. */
  readonly cluster: ClusterOptions;
}

export function destinationOf(
  options: DestinationOptions,
  variables: NodeJS.ProcessEnv,
  note: (text: string) => void,
): Destination {
  // With `--context`, ignore the environment variables, which describe a different cluster.
  const environment = options.context === undefined ? variables : {};
  const given = options.endpoints ?? filled(environment, 'SYNOD_ENDPOINTS');
  if (given === undefined) filled(environment, 'SYNOD_CONTEXT');
  const saved = readContexts(variables);
  const named = options.context ?? (variables['SYNOD_CONTEXT'] || undefined);
  const found = contextNamed(saved, named ?? saved.current);
  // A context's token goes only to its own endpoints, unless `--context` is given explicitly.
  const isOwn = (one: string): boolean => found?.endpoints.includes(originOf(one)) === true;
  const applies = given === undefined || options.context !== undefined;
  const context = applies || endpointsIn(given).every(isOwn) ? found : undefined;
  const credentials = new Credentials(
    options,
    { ...variablesOf(context), ...set(environment) },
    note,
  );
  const list = given ?? context?.endpoints.join(',');
  const isImplied = context !== undefined && (given ?? named) === undefined;
  const endpoints = endpointsOf(list, credentials);
  const isLocalChosen = given === undefined && (named !== undefined || saved.contexts.length > 0);
  const cluster = {
    '--context': context?.name ?? (isLocalChosen ? LOCAL : options.context),
    '--endpoints': given === undefined ? undefined : endpoints.map(withoutPassword).join(','),
    ...fileOptions(credentials.files, context),
  };
  return { endpoints, credentials, context, isImplied, cluster };
}

/** An empty variable usually comes from an unset one, and must not lead to another cluster. */
function filled(environment: NodeJS.ProcessEnv, name: string): string | undefined {
  const text = environment[name]?.trim();
  if (text === undefined || /[^\s,]/.test(text)) return text;
  throw new UsageError(`${name} is empty: give it a value, or unset it`);
}

function withoutPassword(endpoint: string): string {
  return endpoint.replace(/(?<=\/\/)[^/]*@/, '');
}

/** Names the files that the context does not, with paths that hold in any folder. */
function fileOptions(files: CredentialFiles, context: Context | undefined): ClusterOptions {
  const own = (name: keyof CredentialFiles): string | undefined => {
    const file = files[name];
    return file === undefined || file === context?.[name] ? undefined : path.resolve(file);
  };
  return {
    '--token-file': own('tokenFile'),
    '--cacert': own('cacert'),
    '--cert': own('cert'),
    '--key': own('key'),
  };
}

function originOf(endpoint: string): string {
  return withScheme(endpoint, { hasTls: true }).replace(/\/$/, '');
}

function variablesOf(context: Context | undefined): NodeJS.ProcessEnv {
  const { cacert, cert, key, tokenFile } = FILE_VARIABLES;
  const own = { [cert]: context?.cert, [key]: context?.key };
  return { [tokenFile]: context?.tokenFile, [cacert]: context?.cacert, ...own };
}

/** Returns the environment variables that name credential files, skipping empty ones. */
function set(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const names = Object.values(FILE_VARIABLES).filter((name) => environment[name]);
  return Object.fromEntries(names.map((name) => [name, environment[name]]));
}

/** Parses an endpoint list, and completes its hosts to URLs. */
export function endpointsOf(list: string | undefined, secrets: Secrets = {}): readonly string[] {
  const endpoints = endpointsIn(list).map((one) => withScheme(one, secrets));
  const wrong = endpoints.find((one) => URL.parse(one) === null || !/^https?:/i.test(one));
  if (wrong === undefined) return endpoints;
  throw new UsageError(`--endpoints: "${wrong}" is not a URL; write it like http://127.0.0.1:7600`);
}
