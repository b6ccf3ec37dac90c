/**
 * The default of `foundedFile`: the first of these places that has the record, or else the first
 * that can take it. The later ones are more likely to be lost together with the data.
 *
 * 1. `founded/NAME.id` beside the configuration `NAME.json`.
 * 2. The user's state folder, under a name for the data directory and the replica's address.
 * 3. `DATA_DIR.founded`.
 */
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join, parse, resolve, sep } from 'node:path';
import { rereadProblem } from './config-file.ts';
import type { ConfigSources } from './setting-sources.ts';
import type { Config } from './settings-schema.ts';

const NAME_DIGITS = 32;

/** `file` is the configuration file, unless other clusters may use it too. */
export function withFoundedFile(
  config: Config,
  file: string | undefined,
  env: ConfigSources['env'],
): Config {
  const foundedFile = config.foundedFile ?? defaultPlace(config, file, env);
  return foundedFile === undefined ? config : { ...config, foundedFile };
}

function defaultPlace(
  config: Config,
  file: string | undefined,
  env: ConfigSources['env'],
): string | undefined {
  const dataDir = resolve(config.dataDir);
  const beside = file === undefined ? undefined : besideConfig(resolve(file));
  // Whoever turns founding off keeps a record of their own, as the Helm chart does.
  const others = config.mayFound ? [inStateFolder(config, env), `${dataDir}.founded`] : [];
  const places = [beside, ...others]
    .filter((place) => place !== undefined)
    .filter((place) => !place.startsWith(dataDir + sep));
  // A record beside the configuration that cannot be read must stop the start, not be passed over.
  const isThere = (place: string): boolean =>
    place === beside ? accessError(place) !== 'ENOENT' : accessError(place) === undefined;
  // If nothing can be written, the replica warns about the last place.
  return places.find(isThere) ?? places.find(canCreate) ?? others.at(-1);
}

function besideConfig(file: string): string | undefined {
  const { dir, name } = parse(file);
  const isStream = rereadProblem(file) !== undefined || /^\/(dev|dev\/fd|proc\/.*)$/.test(dir);
  return isStream ? undefined : join(dir, 'founded', `${name}.id`);
}

/** The address tells clusters apart whose machines share a home folder. */
function inStateFolder(
  { dataDir, members, replicaId }: Config,
  { HOME, XDG_STATE_HOME = '' }: ConfigSources['env'],
): string | undefined {
  const own = members.find(({ id }) => id === replicaId);
  const hash = createHash('sha256').update(`${resolve(dataDir)}\0${own?.peerUrl}`);
  const name = join('synod', 'founded', `${hash.digest('hex').slice(0, NAME_DIGITS)}.id`);
  if (isAbsolute(XDG_STATE_HOME)) return join(XDG_STATE_HOME, name);
  const home = HOME ?? accountsHome();
  return isAbsolute(home) && fs.existsSync(home) ? join(home, '.local', 'state', name) : undefined;
}

/** A container may run as a user that has no account. */
function accountsHome(): string {
  try {
    return homedir();
  } catch {
    return '';
  }
}

function canCreate(path: string): boolean {
  const error = accessError(dirname(path), fs.constants.W_OK);
  return error === 'ENOENT' ? canCreate(dirname(path)) : error === undefined;
}

function accessError(path: string, mode = fs.constants.F_OK): unknown {
  try {
    return fs.accessSync(path, mode);
  } catch (error) {
    return error instanceof Error && 'code' in error ? error.code : error;
  }
}
