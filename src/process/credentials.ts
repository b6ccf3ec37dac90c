/**
 * Manages this replica's secrets and certificates. They are reloaded on SIGHUP and when their files
 * change, without interrupting connections. If a new file is invalid, the replica keeps the current
 * credentials, logs the error and raises a warning.
 */
import { stat } from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Logger } from '../monitoring/logger.ts';
import { firstToExpire } from '../certificates/validation.ts';
import { readCertificate } from '../certificates/port-certificate.ts';
import { PortTls } from '../certificates/port-tls.ts';
import { dateText, type Validity } from '../certificates/validity.ts';
import { rereadProblem } from '../config/config-file.ts';
import type { Config, RunnableConfig } from '../config/config.ts';
import { readSecrets, type Secrets, type SecretVariables } from '../config/secret.ts';
import { hasCode, type Notice, notice, textsOf } from '../notices/notice.ts';
import type { PeerSecrets } from '../transport/peer-keys.ts';
import type { PendingRestart } from './pending-restart.ts';
import {
  type Addresses,
  ownAddresses,
  type Port,
  PORTS,
  tlsValidationErrors,
  type TriedPorts,
  type TriedTls,
  tryTls,
} from './port-certificates.ts';

const POLL_MS = 5_000;
/** How long a modified file must stay unchanged before a reload, in case it is half written. */
const SETTLE_MS = 1_000;
const MAX_REPLACED = 4;

/** The part of the peer network that is notified when the secrets change. */
interface SecretUser {
  setSecrets(secrets: PeerSecrets): void;
  readonly isSecretEverywhere: boolean;
}

export interface CredentialsOptions {
  readonly loaded: RunnableConfig;
  readonly variables: SecretVariables;
  readonly ports: TriedPorts;
  /** Detects changed settings that need a restart. Its files are polled with the credentials. */
  readonly restart?: PendingRestart;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
}

type Files = Pick<Config, 'secretFile' | 'previousSecretFile' | 'tls'>;

export class Credentials {
  readonly tls: Readonly<Record<Port, PortTls | undefined>>;
  readonly #ports: Partial<Record<Port, TriedTls>>;
  /** Serializes certificate reloads. Resolves when all queued ones have been tested. */
  #reading = Promise.resolve();
  readonly #logger: CredentialsOptions['logger'];
  readonly #variables: SecretVariables;
  readonly #restart: PendingRestart | undefined;
  #files: Files;
  #secrets: Secrets;
  /**
   * Replaced cluster secrets, newest first. They are accepted until every peer uses the current
   * secret, because a peer may have missed more than one rotation.
   */
  #replaced: readonly Uint8Array[] = [];
  #addresses: Addresses;
  #user: SecretUser | undefined;
  /** Reload errors, keyed by port name or `secret`. */
  readonly #refused = new Map<string, Notice>();
  #warnings: readonly Notice[] = [];
  #fileVersions: Promise<string>;

  constructor({ loaded, logger, ports, restart, variables }: CredentialsOptions) {
    this.#restart = restart;
    this.tls = { client: ports.client?.tls, peer: ports.peer?.tls };
    this.#ports = { ...ports };
    this.#logger = logger;
    this.#variables = variables;
    this.#files = loaded.config;
    this.#secrets = loaded.secrets;
    this.#addresses = ownAddresses(loaded.config);
    this.#report();
    this.#fileVersions = this.#readFileVersions();
    this.#plan();
  }

  get warnings(): readonly Notice[] {
    return this.#warnings;
  }

  /** For each TLS port, the validity period of the certificate that expires first. */
  get certificates(): Readonly<Record<string, Validity>> {
    return Object.fromEntries(
      PORTS.flatMap((port) => {
        const tls = this.tls[port];
        return tls === undefined ? [] : [[port, firstToExpire(tls)]];
      }),
    );
  }

  get peerSecrets(): PeerSecrets {
    const { previous, secret } = this.#secrets;
    const all = previous === undefined ? this.#replaced : [...this.#replaced, previous];
    const others = all.filter((one, at) => {
      return !areEqual(one, secret) && all.findIndex((other) => areEqual(one, other)) === at;
    });
    const [previousSecret, ...olderSecrets] = others.map((one) => Buffer.from(one));
    const own = secret === undefined ? undefined : Buffer.from(secret);
    return { secret: own, previousSecret, olderSecrets };
  }

  /** Notifies the network of each secret change. Returns a function that unsubscribes. */
  follow(user: SecretUser): () => void {
    this.#user = user;
    return () => {
      if (this.#user === user) this.#user = undefined;
    };
  }

  /** Sets this replica's addresses from the membership, which the certificates must cover. */
  setAddresses(addresses: Addresses | undefined): void {
    this.#addresses = { ...addresses, etcdUrl: this.#addresses.etcdUrl };
    this.#report();
  }

  /** Reloads secrets and certificates after SIGHUP, possibly from different files. */
  reload({ config, secrets }: Pick<RunnableConfig, 'config' | 'secrets'>): Promise<void> {
    this.#files = config;
    this.#restart?.check();
    this.#takeSecrets(secrets);
    // A file that changes before its version is read would never look changed, so check again.
    this.#fileVersions = this.#readFileVersions().finally(() => this.#restart?.check());
    return this.#forEachPort((port) => this.#readCertificate(port));
  }

  #plan(): void {
    setTimeout(() => void this.#look(), POLL_MS).unref();
  }

  async #look(): Promise<void> {
    const known = this.#fileVersions;
    const before = await known;
    const found = await this.#readFileVersions();
    // Also retry unchanged files that were rejected: a certificate may have become valid since, or
    // may cover this replica's new address.
    if (found !== before || this.#refused.size > 0) {
      await new Promise<void>((resolve) => setTimeout(resolve, SETTLE_MS).unref());
      const isSettled = (await this.#readFileVersions()) === found;
      // Skip the reload if the files are still changing, or if a SIGHUP already reloaded them.
      if (isSettled && this.#fileVersions === known) {
        this.#fileVersions = Promise.resolve(found);
        this.#restart?.check();
        this.#readSecrets();
        await this.#forEachPort((port) => this.#readCertificate(port));
      }
    }
    this.#forgetReplaced();
    // If the warnings changed, for example because a certificate expired, retest TLS on each port.
    if (textsOf(this.#currentWarnings()).join() !== textsOf(this.#warnings).join()) {
      await this.#forEachPort((port) => this.#tryAgain(port));
    }
    this.#plan();
  }

  /** A fingerprint of all watched files. It also changes when a symlink is repointed. */
  async #readFileVersions(): Promise<string> {
    const { previousSecretFile, secretFile, tls } = this.#files;
    const certificates = PORTS.flatMap((port) => {
      const files = tls[port];
      return files === undefined ? [] : [files.certFile, files.keyFile, files.caFile];
    });
    const versions: string[] = [];
    for (const file of [
      secretFile,
      previousSecretFile,
      ...certificates,
      ...(this.#restart?.files ?? []),
    ]) {
      // Stat the files sequentially, so that a hung disk blocks only one thread.
      if (file !== undefined) versions.push(await versionOf(file));
    }
    return versions.join('\n');
  }

  #readSecrets(): void {
    const read = readSecrets(this.#files, this.#variables);
    if (read.type === 'secrets') return this.#takeSecrets(read.secrets);
    this.#refuse('secret', `${read.problem}; this replica keeps its secret`);
  }

  #takeSecrets(secrets: Secrets): void {
    this.#refused.delete('secret');
    const before = this.#secrets;
    const isSame = areEqual(secrets.secret, before.secret);
    if (isSame && areEqual(secrets.previous, before.previous)) return;
    // Setting or removing the secret needs a restart.
    if (before.secret === undefined || secrets.secret === undefined) return;
    this.#secrets = secrets;
    if (!isSame) this.#replaced = [before.secret, ...this.#replaced].slice(0, MAX_REPLACED);
    this.#user?.setSecrets(this.peerSecrets);
    const accepted = this.peerSecrets.previousSecret === undefined ? '' : ', and the previous one';
    this.#logger.info(`the secret of the cluster has changed: accepting the new one${accepted}`);
  }

  #forgetReplaced(): void {
    if (this.#replaced.length === 0 || this.#user?.isSecretEverywhere !== true) return;
    this.#replaced = [];
    this.#user.setSecrets(this.peerSecrets);
    if (this.#secrets.previous !== undefined) return;
    this.#logger.info('every replica uses the new secret: the previous one is not accepted now');
  }

  /** Runs `work` for each port in its own event loop turn, as parsing certificates is slow. */
  #forEachPort(work: (port: Port) => Promise<void>): Promise<void> {
    this.#reading = this.#reading.then(async () => {
      for (const port of PORTS) {
        await nextTurn();
        await work(port);
      }
      return this.#report();
    });
    return this.#reading;
  }

  async #tryAgain(port: Port): Promise<void> {
    const tls = this.tls[port];
    if (tls !== undefined) this.#ports[port] = await tryTls(port, tls);
  }

  async #readCertificate(port: Port): Promise<void> {
    const current = this.#ports[port];
    const wanted = this.#files.tls[port];
    if (current === undefined || wanted === undefined) return;
    const { tls } = current;
    // These keep their values from startup; changing them needs a restart.
    const { minVersion, requireCertificate } = tls.settings;
    const settings = { ...wanted, minVersion, requireCertificate };
    if (settings.requireCertificate && settings.caFile === undefined) {
      const problem = `tls.${port}.caFile: is needed until a restart ends requireCertificate`;
      return this.#refuse(port, `${problem}; the port keeps its certificate`);
    }
    for (const file of [settings.certFile, settings.keyFile, settings.caFile]) {
      const problem = file === undefined ? undefined : rereadProblem(file);
      if (problem === undefined) continue;
      return this.#refuse(port, `tls.${port}: ${file} ${problem}; the port keeps its certificate`);
    }
    const read = readCertificate(`tls.${port}`, settings);
    if (read.type === 'refused') {
      return this.#refuse(port, `${read.problem}; the port keeps its certificate`);
    }
    const { certificate } = read;
    const next = await tryTls(port, new PortTls(settings, certificate));
    await nextTurn();
    const trouble = this.#brokenBy(port, next);
    if (trouble !== undefined && this.#brokenBy(port, current) === undefined) {
      return this.#refuse(port, `${trouble}; until then, the port keeps its certificate`);
    }
    this.#refused.delete(port);
    const { ca, cert, key } = tls.certificate;
    tls.replace(settings, certificate);
    this.#ports[port] = { tls, failure: next.failure };
    if (certificate.cert === cert && certificate.key === key && certificate.ca === ca) return;
    const until = dateText(Date.parse(certificate.chain[0].validTo));
    this.#logger.info(`tls.${port}: using the new certificate, valid until ${until}`);
  }

  /** Why connections to the port would fail with this certificate. */
  #brokenBy(port: Port, tried: TriedTls): string | undefined {
    return tlsValidationErrors({ [port]: tried }, this.#addresses).find(({ isBroken }) => isBroken)
      ?.text;
  }

  #refuse(what: Port | 'secret', detail: string): void {
    const code = what === 'secret' ? 'secret_not_reloaded' : 'certificate_not_reloaded';
    this.#refused.set(what, notice(code, { detail }));
    this.#report();
  }

  #currentWarnings(): readonly Notice[] {
    const validationErrors = tlsValidationErrors(this.#ports, this.#addresses).map(
      ({ code, text, values }) => ({ code, values, text }),
    );
    const ofClients = this.tls.client?.clients.warnings ?? [];
    return [
      ...this.#refused.values(),
      ...validationErrors,
      ...ofClients,
      // A wrong secret file also makes the configuration invalid, and has its own warning.
      ...(this.#restart?.warnings ?? []).filter(
        (one) => !(hasCode(one, 'settings_invalid') && this.#refused.has('secret')),
      ),
    ];
  }

  /** Logs each warning when it first appears and when it is resolved. */
  #report(): void {
    const before = textsOf(this.#warnings);
    this.#warnings = this.#currentWarnings();
    const now = textsOf(this.#warnings);
    for (const text of now) if (!before.includes(text)) this.#logger.warn(text);
    for (const text of before) if (!now.includes(text)) this.#logger.info(`resolved: ${text}`);
  }
}

async function versionOf(file: string): Promise<string> {
  try {
    const { ctimeMs, ino, mtimeMs, size } = await stat(file);
    return `${ino} ${size} ${mtimeMs} ${ctimeMs}`;
  } catch {
    return 'missing';
  }
}

function areEqual(one: Uint8Array | undefined, other: Uint8Array | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  return Buffer.compare(one, other) === 0;
}
