/**
 * Collects settings from a file, from `SYNOD_*` environment variables and from flags. Their names
 * follow from the schema: `timing.tickMs` is `SYNOD_TIMING_TICK_MS` and `--timing-tick-ms`. The
 * schema checks the values later, and errors say where a value came from.
 */
import { dirname, resolve } from 'node:path';
import { z } from 'zod';
import { readConfigText, rereadProblem } from './config-file.ts';
import type { Flag } from './flags.ts';
import { readJson } from './handwritten-json.ts';
import { isServiceVariable } from './kubernetes-variables.ts';
import { nearestOf } from './nearest-name.ts';
import { flagKeptByNpm } from './npm-flags.ts';
import type { SecretVariables } from './secret.ts';

export interface ConfigSources {
  readonly flags: readonly Flag[];
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Settings to use in place of a configuration file. */
  readonly settings?: Tree | undefined;
  /** The CLI's other flags, used as suggestions when a flag is misspelled. */
  readonly otherFlags?: readonly string[];
  /** Whether a running replica is reloading its configuration. */
  readonly isReload?: boolean;
}

/**
 * Describes a setting's environment variable and flag. Lists and booleans are written as JSON, but
 * a list of names may also be comma-separated.
 */
interface Setting {
  readonly path: readonly string[];
  readonly variable: string;
  readonly flag: string;
  readonly kind: 'number' | 'text' | 'names' | 'json';
  readonly description: string;
  readonly defaultsTo: string | undefined;
}

type Collected =
  | {
      readonly type: 'settings';
      readonly settings: unknown;
      readonly file: string | undefined;
      readonly secretVariables: SecretVariables;
      readonly adminTokenVariable: string | undefined;
      /** Whether only the configuration should be checked. */
      readonly isCheck: boolean;
      /** Where a setting came from, such as ` (from --flag)`; an empty string for a default. */
      readonly originOf: (path: readonly PropertyKey[]) => string;
      readonly isFromFlagOrVariable: (setting: string) => boolean;
    }
  | { readonly type: 'refused'; readonly problems: readonly string[] }
  | { readonly type: 'help' }
  | { readonly type: 'version' };

const OTHER_VARIABLES = [
  'SYNOD_CONFIG',
  'SYNOD_SECRET',
  'SYNOD_PREVIOUS_SECRET',
  'SYNOD_ADMIN_TOKEN',
];
/**
 * `SYNOD_*` environment variables that belong to the CLI. A replica may inherit them: they are
 * often set machine-wide, and the CLI sets some for the programs that it runs, as in `synod lock`.
 */
const CLIENT_VARIABLES = [
  'SYNOD_ENDPOINTS',
  'SYNOD_CONTEXT',
  'SYNOD_TOKEN_FILE',
  'SYNOD_TIMEOUT',
  'SYNOD_CACERT',
  'SYNOD_CERT',
  'SYNOD_CERT_KEY',
  'SYNOD_FENCE',
  'SYNOD_EVENT',
  'SYNOD_KEY',
  'SYNOD_REVISION',
  'SYNOD_VALUE',
  'SYNOD_LAST',
];

export function secretVariablesOf({ env }: ConfigSources): SecretVariables {
  return { secret: env['SYNOD_SECRET'], previousSecret: env['SYNOD_PREVIOUS_SECRET'] };
}

export function settingsOf(schema: z.core.$ZodType, path: readonly string[] = []): Setting[] {
  const { inner, description, defaultsTo } = unwrap(schema);
  if (inner instanceof z.ZodObject) {
    return Object.entries(inner.shape).flatMap(([name, field]) =>
      settingsOf(field, [...path, name]),
    );
  }
  const words = path.join('-').replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  return [
    {
      path,
      variable: `SYNOD_${words.replaceAll('-', '_').toUpperCase()}`,
      flag: `--${words}`,
      kind: kindOf(inner),
      description,
      defaultsTo,
    },
  ];
}

function kindOf(inner: z.core.$ZodType): Setting['kind'] {
  if (inner instanceof z.ZodNumber) return 'number';
  if (inner instanceof z.ZodArray && inner.element instanceof z.ZodString) return 'names';
  return inner instanceof z.ZodArray || inner instanceof z.ZodBoolean ? 'json' : 'text';
}

function unwrap(schema: z.core.$ZodType): {
  inner: z.core.$ZodType;
  description: string;
  defaultsTo: string | undefined;
} {
  let inner = schema;
  let description = '';
  let defaultsTo: string | undefined;
  for (;;) {
    description ||= z.globalRegistry.get(inner)?.description ?? '';
    if (inner instanceof z.ZodDefault) {
      defaultsTo = String(inner.def.defaultValue);
      inner = inner.unwrap();
    } else if (inner instanceof z.ZodPipe) {
      inner = inner.in;
    } else if (inner instanceof z.ZodPrefault || inner instanceof z.ZodExactOptional) {
      inner = inner.unwrap();
    } else {
      return { inner, description, defaultsTo };
    }
  }
}

export function collectSources(sources: ConfigSources, schema: z.core.$ZodType): Collected {
  const known = settingsOf(schema);
  const has = (flag: string): boolean => sources.flags.some(({ name }) => name === flag);
  if (has('--help') || has('-h')) return { type: 'help' };
  if (has('--version')) return { type: 'version' };
  const flags = readFlags(sources, known);
  const variables = readVariables(sources.env, known);
  const configFile = flags.configFile ?? variables.configFile;
  const file =
    configFile === undefined
      ? { settings: sources.settings ?? {}, problems: [] }
      : readConfigFile(configFile, sources);
  const problems = [...flags.problems, ...variables.problems, ...file.problems];
  const names = [...known.map(({ flag }) => flag), '--config', '--check', '--admin-token'];
  const kept = flagKeptByNpm(sources.env, 'start', names);
  if (kept !== undefined) problems.unshift(kept);
  if (problems.length > 0) return { type: 'refused', problems };

  const settings: Tree = structuredClone(file.settings);
  const origins = new Map<string, string>();
  for (const { setting, value, from } of [...variables.given, ...flags.given]) {
    const problem = set(settings, setting.path, value);
    if (problem !== undefined) problems.push(`${problem} (in ${configFile})`);
    origins.set(setting.path.join('.'), ` (from ${from})`);
  }
  if (problems.length > 0) return { type: 'refused', problems };
  if (configFile !== undefined && settings['relativePaths'] === 'file')
    resolvePaths(settings, dirname(configFile), (name) => !origins.has(name));
  const fromFile = configFile === undefined ? '' : ` (in ${configFile})`;
  return {
    type: 'settings',
    settings,
    file: configFile,
    secretVariables: secretVariablesOf(sources),
    adminTokenVariable: sources.env['SYNOD_ADMIN_TOKEN'],
    isCheck: has('--check'),
    originOf: (path) => originOf(path.map(String), origins) ?? fromFile,
    isFromFlagOrVariable: (setting) => origins.has(setting),
  };
}

/**
 * Resolves relative paths from the configuration file against `folder`. Paths from flags and
 * environment variables stay relative to the working directory.
 */
function resolvePaths(tree: Tree, folder: string, isInFile: (name: string) => boolean): void {
  for (const [name, value] of Object.entries(tree)) {
    if (isTree(value)) resolvePaths(value, folder, (inner) => isInFile(`${name}.${inner}`));
    // Not every list: the names in an issuer's `rules` are claims, even if they end in `File`.
    if (name === 'issuers' && Array.isArray(value) && isInFile(name))
      for (const issuer of value.filter(isTree)) resolvePaths(issuer, folder, () => true);
    const isPath = /(?:File|Dir)$/.test(name) && typeof value === 'string' && value !== '';
    if (isPath && isInFile(name)) tree[name] = resolve(folder, value);
  }
}

/** Returns where a setting came from, falling back to the source of its nearest parent group. */
function originOf(path: readonly string[], origins: ReadonlyMap<string, string>) {
  for (let length = path.length; length > 0; length -= 1) {
    const origin = origins.get(path.slice(0, length).join('.'));
    if (origin !== undefined) return origin;
  }
  return undefined;
}

interface Given {
  readonly setting: Setting;
  readonly value: unknown;
  readonly from: string;
}

interface Flags {
  readonly given: readonly Given[];
  readonly problems: readonly string[];
  readonly configFile: string | undefined;
}

const OWN_FLAGS = ['--config', '--help', '-h', '--version', '--check'];

/** Matches the flags with the settings. Errors never quote a value, which could be a secret. */
function readFlags({ flags, otherFlags = [] }: ConfigSources, known: readonly Setting[]): Flags {
  const given: Given[] = [];
  const problems: string[] = [];
  let configFile: string | undefined;
  for (const [at, { name, value: text }] of flags.entries()) {
    const setting = known.find(({ flag }) => flag === name);
    if (name === '--check') {
      if (text !== undefined) problems.push('--check: takes no value');
    } else if (setting === undefined && name !== '--config') {
      const names = [...known.map(({ flag }) => flag), ...OWN_FLAGS, ...otherFlags];
      problems.push(describeUnknownFlag(name, names));
    } else if (text === undefined) problems.push(`${name}: needs a value`);
    else if (flags.findIndex((one) => one.name === name) < at)
      problems.push(`${name}: is given twice`);
    else if (setting === undefined) configFile = text;
    else take({ setting, text, from: name }, given, problems);
  }
  return { given, problems, configFile };
}

/** The error message for an unknown flag, with a suggestion from the `known` flags. */
export function describeUnknownFlag(name: string, known: readonly string[]): string {
  if (name === '--secret') {
    return '--secret: other users can read arguments; use secretFile or SYNOD_SECRET instead';
  }
  if (name === '--admin-token') {
    return '--admin-token: other users can read arguments; use adminTokenFile or SYNOD_ADMIN_TOKEN instead';
  }
  if (!name.startsWith('-')) return 'arguments: only flags are allowed (--help lists them)';
  return `${name}: unknown flag${nearestOf(name, known)} (--help lists all flags)`;
}

function readVariables(env: ConfigSources['env'], known: readonly Setting[]) {
  const given: Given[] = [];
  const problems: string[] = [];
  for (const [name, text] of Object.entries(env)) {
    if (!name.startsWith('SYNOD_') || text === undefined) continue;
    if (OTHER_VARIABLES.includes(name) || CLIENT_VARIABLES.includes(name)) continue;
    if (isServiceVariable(name, text)) continue;
    const setting = known.find((candidate) => candidate.variable === name);
    if (setting === undefined) {
      const names = [...known.map(({ variable }) => variable), ...OTHER_VARIABLES];
      problems.push(`${name}: unknown setting${nearestOf(name, names)}`);
    } else take({ setting, text, from: name }, given, problems);
  }
  return { given, problems, configFile: env['SYNOD_CONFIG'] };
}

interface Written {
  readonly setting: Setting;
  readonly text: string;
  readonly from: string;
}

/**
 * Parses the text of an environment variable or a flag. A value that does not fit the setting stays
 * a string, and the schema refuses it. Whitespace around a number is ignored, because files often
 * end in a line break.
 */
function take({ setting, text, from }: Written, given: Given[], problems: string[]): void {
  if (setting.kind === 'text') return void given.push({ setting, value: text, from });
  if (setting.kind === 'number') {
    const value = /^\s*\d{1,16}\s*$/.test(text) ? Number(text) : text;
    return void given.push({ setting, value, from });
  }
  if (setting.kind === 'names' && !/^\s*\[/.test(text)) {
    const value = text.split(',').filter((name) => name.trim() !== '');
    return void given.push({ setting, value, from });
  }
  const json = readJson(text);
  if (json.type === 'json') given.push({ setting, value: json.value, from });
  else if (/^\s*[[{]/.test(text)) {
    problems.push(`${setting.path.join('.')} (from ${from}): ${json.why}`);
  } else given.push({ setting, value: text, from });
}

type Tree = Record<string, unknown>;

interface ConfigFile {
  readonly settings: Tree;
  readonly problems: readonly string[];
}

function readConfigFile(file: string, { isReload = false }: ConfigSources): ConfigFile {
  const refused = (why: string) => ({ settings: {}, problems: [`${file}: ${why}`] });
  const problem = isReload ? rereadProblem(file) : undefined;
  if (problem !== undefined) return refused(problem);
  const read = readConfigText(file);
  if (read.type === 'wrong') return refused(read.why);
  const json = readJson(read.text);
  if (json.type === 'wrong') return refused(json.why);
  if (!isTree(json.value)) return refused('must contain a JSON object');
  return { settings: json.value, problems: [] };
}

function isTree(value: unknown): value is Tree {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Sets a nested setting. Returns an error message if one of its parents is not an object. */
function set(tree: Tree, path: readonly string[], value: unknown): string | undefined {
  let at = tree;
  for (const [depth, name] of path.slice(0, -1).entries()) {
    at[name] ??= {};
    const next = at[name];
    if (!isTree(next)) return `${path.slice(0, depth + 1).join('.')}: must be an object`;
    at = next;
  }
  at[path.at(-1) ?? ''] = value;
  return undefined;
}
