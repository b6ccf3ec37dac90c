/** Tells the operator which settings differ from those that the running replica started with. */
import { isDeepStrictEqual } from 'node:util';
import { rereadProblem } from '../config/config-file.ts';
import { loadConfig, type LoadedConfig, type RunnableConfig } from '../config/config.ts';
import type { ConfigSources } from '../config/setting-sources.ts';
import { type Notice, notice } from '../notices/notice.ts';

export class PendingRestart {
  warnings: readonly Notice[] = [];
  readonly files: readonly string[];
  readonly #sources: ConfigSources;
  readonly #started: object;

  constructor(sources: ConfigSources, started: RunnableConfig) {
    this.files = [started.file, started.config.adminTokenFile].filter((file) => file !== undefined);
    this.#sources = sources;
    this.#started = fixedPartOf(started);
  }

  /** Rereads the configuration to detect changes, unless it cannot be read twice (a pipe). */
  check(): void {
    if (this.files.some((file) => rereadProblem(file) !== undefined)) return;
    const loaded = loadAgain(this.#sources);
    if (loaded.type === 'refused')
      this.warnings = [notice('settings_invalid', { detail: loaded.problems.join('; ') })];
    if (loaded.type !== 'config') return;
    const settings = differences(this.#started, fixedPartOf(loaded), []);
    this.warnings = settings.length === 0 ? [] : [notice('restart_needed', { settings })];
  }
}

export function loadAgain(sources: ConfigSources): LoadedConfig {
  try {
    return loadConfig({ ...sources, isReload: true });
  } catch (error) {
    return { type: 'refused', problems: [String(error)] };
  }
}

/** The settings that need a restart to take effect. Excludes `members`, which a restart ignores. */
function fixedPartOf({ adminToken, config, secrets }: RunnableConfig): object {
  const [client, peer] = [config.tls.client, config.tls.peer].map(
    (port) => port && { requireCertificate: port.requireCertificate },
  );
  return {
    ...config,
    members: undefined,
    quorums: undefined,
    jwt: undefined,
    secretFile: secrets.secret !== undefined,
    previousSecretFile: undefined,
    adminTokenFile: undefined,
    'the admin token': adminToken,
    log: { ...config.log, level: undefined },
    tls: { ...config.tls, client, peer },
  };
}

function differences(a: unknown, b: unknown, path: readonly string[]): string[] {
  if (isDeepStrictEqual(a, b)) return [];
  if (!isGroup(a) || !isGroup(b)) return [path.join('.')];
  return Object.keys({ ...a, ...b }).flatMap((name) =>
    differences(a[name], b[name], [...path, name]),
  );
}

function isGroup(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
