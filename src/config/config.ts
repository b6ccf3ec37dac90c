/**
 * Loads a replica's configuration. In order of precedence, the sources are flags, `SYNOD_*`
 * environment variables, a JSON file, and the defaults. Unknown settings are rejected, to catch
 * typos.
 *
 * The secret and the admin token are not settings: see `secret.ts`.
 */
import type { z } from 'zod';
import { isLoopback } from './loopback.ts';
import { consistentConfigSchema } from './setting-conflicts.ts';
import { type Config, configSchema } from './settings-schema.ts';
import {
  collectSources,
  type ConfigSources,
  describeUnknownFlag,
  settingsOf,
} from './setting-sources.ts';
import { withEtcdDefaults } from './etcd-settings.ts';
import { withFoundedFile } from './founded-file.ts';
import { withMemoryDefaults } from './memory-limit.ts';
import { nearestOf } from './nearest-name.ts';
import { readAdminToken, readSecrets, type Secrets } from './secret.ts';

export type { Config } from './settings-schema.ts';

/** A valid configuration, with the secrets that a replica needs to run. */
export interface RunnableConfig {
  readonly type: 'config';
  readonly config: Config;
  /** The configuration file, if there is one. */
  readonly file: string | undefined;
  readonly secrets: Secrets;
  /** The admin token. If it is set, clients need a token. */
  readonly adminToken: string | undefined;
}

export type LoadedConfig =
  | RunnableConfig
  /** The result of `--check` for a valid configuration. */
  | { readonly type: 'checked'; readonly config: Config; readonly hasAdminToken: boolean }
  | { readonly type: 'refused'; readonly problems: readonly string[] }
  | { readonly type: 'help' }
  | { readonly type: 'version' };

/** Loads and validates the configuration. Errors name the setting, its source and the problem. */
export function loadConfig(sources: ConfigSources): LoadedConfig {
  const collected = collectSources(sources, configSchema);
  if (collected.type !== 'settings') return collected;
  const parsed = consistentConfigSchema.safeParse(collected.settings);
  if (!parsed.success) {
    const problems = parsed.error.issues.flatMap((issue) => {
      const path = issue.path.map(String);
      // Timings all have defaults, which can contradict the timings that are given.
      const isDefault = path[0] === 'timing' && !hasSetting(collected.settings, path);
      return describeIssue(issue, isDefault ? ' (the default)' : collected.originOf(path));
    });
    return { type: 'refused', problems };
  }
  const isGiven = (path: readonly string[]): boolean => hasSetting(collected.settings, path);
  // A file whose members are overridden may be a template for several clusters.
  const isOfCluster =
    parsed.data.relativePaths === 'file' || !collected.isFromFlagOrVariable('members');
  const config = withFoundedFile(
    withMemoryDefaults(withEtcdDefaults(parsed.data, isGiven), isGiven),
    isOfCluster ? collected.file : undefined,
    sources.env,
  );
  const { adminTokenVariable, secretVariables } = collected;
  const twice = [
    ['secretFile', 'SYNOD_SECRET', secretVariables.secret] as const,
    ['previousSecretFile', 'SYNOD_PREVIOUS_SECRET', secretVariables.previousSecret] as const,
    ['adminTokenFile', 'SYNOD_ADMIN_TOKEN', adminTokenVariable] as const,
  ].flatMap(([setting, variable, value]) => {
    // A secret in the environment overrides a secret file named in the configuration file, but
    // conflicts with one named by a flag or another environment variable.
    const from = collected.originOf([setting]);
    if (value === undefined || !collected.isFromFlagOrVariable(setting)) return [];
    return [`${setting}${from}: ${variable} is set too; use one of them`];
  });
  if (twice.length > 0) return { type: 'refused', problems: twice };
  const read = readSecrets(config, secretVariables);
  if (read.type === 'refused') return { type: 'refused', problems: [read.problem] };
  const { secrets } = read;
  const admin = readAdminToken(config.adminTokenFile, adminTokenVariable);
  if (admin.type === 'refused') return { type: 'refused', problems: [admin.problem] };
  if (secrets.secret === undefined && !isLoopback(config.listen.peer.host)) {
    return { type: 'refused', problems: [openPeerPort(config.listen.peer.host)] };
  }
  if (collected.isCheck)
    return { type: 'checked', config, hasAdminToken: admin.token !== undefined };
  return { type: 'config', config, file: collected.file, secrets, adminToken: admin.token };
}

function hasSetting(settings: unknown, [name, ...rest]: readonly string[]): boolean {
  if (name === undefined) return settings !== undefined;
  return (
    typeof settings === 'object' &&
    settings !== null &&
    hasSetting(Reflect.get(settings, name), rest)
  );
}

function describeIssue(issue: z.core.$ZodIssue, origin: string): readonly string[] {
  const field = issue.path.join('.');
  if (issue.code === 'unrecognized_keys') {
    return issue.keys.map((key) => {
      const name = field === '' ? key : `${field}.${key}`;
      return `${name}${origin}: unknown setting${nearestOf(name, settingNames())}`;
    });
  }
  return [`${field}${origin}: ${ruleOf(issue)}`];
}

const TYPES: Readonly<Record<string, string>> = {
  array: 'a list',
  boolean: 'true or false',
  int: 'a whole number',
  number: 'a whole number',
  object: 'an object',
  string: 'a string',
};

/** Describes what a setting must be. Never quotes the given value, which could be a secret. */
function ruleOf(issue: z.core.$ZodIssue): string {
  switch (issue.code) {
    case 'invalid_type':
      if (issue.message.endsWith('received undefined')) return 'is required';
      return `must be ${TYPES[issue.expected] ?? issue.expected}`;
    case 'invalid_value':
      return `must be one of ${issue.values.map(String).join(', ')}`;
    case 'too_small':
      if (issue.origin === 'string') return 'must not be empty';
      return issue.origin === 'array' ? 'must not be empty' : `must be at least ${issue.minimum}`;
    case 'too_big':
      return issue.origin === 'array'
        ? `must have at most ${issue.maximum} entries`
        : `must be at most ${issue.maximum}`;
    default:
      return issue.message;
  }
}

/** The dotted names of all settings and of their groups. */
function settingNames(): readonly string[] {
  const paths = settingsOf(configSchema).map(({ path }) => path);
  const groups = paths.flatMap((path) => path.map((_, depth) => path.slice(0, depth).join('.')));
  return [...paths.map((path) => path.join('.')), ...new Set(groups)].filter((name) => name !== '');
}

function openPeerPort(address: string): string {
  return (
    `listen.peer.host: other machines can reach ${address}, but there is no secret. ` +
    'Set secretFile or SYNOD_SECRET, or listen on 127.0.0.1.'
  );
}

/** Returns an error message for an unknown flag, or `undefined` if the server or CLI accepts it. */
export function unknownFlag(flag: string, ownFlags: readonly string[]): string | undefined {
  const known = [
    ...settingsOf(configSchema).map((setting) => setting.flag),
    '--config',
    ...ownFlags,
  ];
  return known.includes(flag) ? undefined : describeUnknownFlag(flag, known);
}

/** The text of `--help`. */
export function describeConfig(): string {
  const lines = settingsOf(configSchema).map(
    ({ flag, variable, description, defaultsTo }) =>
      `  ${flag} (${variable})\n      ${description}${defaultsTo === undefined ? '' : ` (default: ${defaultsTo})`}`,
  );
  return [
    'usage: npm start -- --config FILE [--SETTING VALUE ...]',
    '',
    'Flags override SYNOD_* variables, variables override the file (--config or ' +
      'SYNOD_CONFIG), and the',
    'file overrides the defaults. The secret comes from secretFile or SYNOD_SECRET, and the admin',
    'token from adminTokenFile or SYNOD_ADMIN_TOKEN.',
    '',
    ...lines,
    '  --check',
    '      check the configuration and exit with status 0, or with 2 and the errors; touches ' +
      'no data',
    '  --version, --help',
  ].join('\n');
}
