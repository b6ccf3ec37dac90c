/** The warnings of a server beside those of its replica, and their lines in the log. */
import type { ApiContext } from '../api/api-context.ts';
import type { Logger } from '../monitoring/logger.ts';
import type { Monitor } from '../monitoring/metrics/monitor.ts';
import { MissingLeases } from '../monitoring/reports/missing-leases.ts';
import { historyWarnings } from '../monitoring/reports/history-age.ts';
import { diskWarning } from '../replica/capacity/disk-pressure.ts';
import type { DiskSpace } from '../replica/ports.ts';
import { ignoredMembersWarning } from '../replica/membership/ignored-members.ts';
import type { Config } from '../config/config.ts';
import { type Notice, notice, textsOf } from '../notices/notice.ts';
import type { Host } from '../host/host.ts';
import { memoryWarnings } from '../config/memory-warnings.ts';
import type { Credentials } from '../process/credentials.ts';
import type { JwtIssuers } from '../process/jwt-issuers.ts';
import { openEtcdPortWarning, openPortWarning } from '../process/open-port.ts';
import type { HttpNetwork } from '../transport/http-network.ts';
import type { ReplicaStatus } from '../host/api.ts';

interface Settings {
  readonly config: Config;
  readonly credentials: Credentials;
  readonly jwts: JwtIssuers;
  readonly logger: Logger;
}

interface Sources {
  readonly api: ApiContext;
  readonly diskSpace: DiskSpace;
  readonly host: Host;
  readonly monitor: Monitor;
  readonly network: HttpNetwork;
}

export class ServerWarnings {
  readonly #settings: Settings;
  readonly #sources: Sources;
  readonly #ofMemory: readonly Notice[];
  readonly #missingLeases = new MissingLeases();
  #logged: readonly string[] = [];
  #hasLoggedPorts = false;

  constructor(settings: Settings, sources: Sources) {
    this.#settings = settings;
    this.#sources = sources;
    this.#ofMemory = memoryWarnings(settings.config.limits);
  }

  get all(): readonly Notice[] {
    const { diskSpace, host, monitor, network } = this.#sources;
    // A running replica warns of its disk itself.
    const ofDisk = host.replica === undefined ? diskWarning(diskSpace.level) : undefined;
    return [
      ...(ofDisk === undefined ? [] : [ofDisk]),
      ...this.#openPorts,
      ...this.#ofMemory,
      ...this.#settings.credentials.warnings,
      ...network.warnings(),
      ...monitor.warnings,
      ...this.#reviewed,
    ];
  }

  /** Logs the new warnings of those sources that do not log their own. */
  review(status: ReplicaStatus, nowMs: number): void {
    this.#missingLeases.review(status, nowMs);
    this.#sources.api.quotaUsage.review();
    const obstacles = status.reasonCodes.filter(({ code }) => code === 'access_required');
    const texts = textsOf([...obstacles, ...this.#reviewed]);
    for (const text of texts) if (!this.#logged.includes(text)) this.#settings.logger.warn(text);
    this.#logged = texts;
  }

  /** Call it once the replica has a role. Only then is it known whether access control is on. */
  logOpenPorts(): void {
    if (this.#hasLoggedPorts) return;
    this.#hasLoggedPorts = true;
    for (const { text } of this.#openPorts) this.#settings.logger.warn(text);
  }

  get #openPorts(): readonly Notice[] {
    const { config } = this.#settings;
    const { isOn } = this.#sources.host.access();
    return [openPortWarning(config, isOn) ?? [], openEtcdPortWarning(config, isOn) ?? []].flat();
  }

  get #reviewed(): readonly Notice[] {
    const { api, host } = this.#sources;
    const { jwts } = this.#settings;
    const isOpen = !api.access.isOn && api.access.knowsTokens;
    return [
      ignoredMembersWarning(this.#settings.config.members, host.replica) ?? [],
      api.backupAge.warnings,
      historyWarnings(host),
      api.quotaUsage.warnings,
      api.access.expiring.warnings,
      jwts.warnings,
      isOpen && !jwts.isEmpty ? notice('jwt_unused') : [],
      this.#missingLeases.warnings,
    ].flat();
  }
}
