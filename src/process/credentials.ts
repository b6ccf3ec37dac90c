/**
 * The secrets and certificates of this replica. They are read again on SIGHUP and when their files
 * change, and take effect without interrupting a connection. If a new file is wrong, the replica
 * keeps what it has, and says so in its log and its warnings.
 */
import { stat } from 'node:fs/promises';
import type { Logger } from '../api/logger.ts';
import type { Validity } from '../api/metrics/replica-metrics.ts';
import {
  chainComplaint,
  type Complaint,
  dateComplaint,
  dateText,
  nameComplaint,
  readCertificate,
} from '../certificates/port-certificate.ts';
import { PortTls } from '../certificates/port-tls.ts';
import type { Config, RunnableConfig } from '../config/config.ts';
import { readSecrets, type Secrets, type SecretVariables } from '../config/secret.ts';
import type { PeerSecrets } from '../transport/peer-keys.ts';

const LOOK_MS = 5_000;
/** A file that has changed is read once it stays the same for this long: it may be half written. */
const SETTLE_MS = 1_000;
const MAX_REPLACED = 4;

const PORTS = ['client', 'peer'] as const;
type Port = (typeof PORTS)[number];

type Tls = Readonly<Partial<Record<Port, PortTls>>>;

export type TlsOpened =
  | { readonly type: 'tls'; readonly tls: Tls }
  | { readonly type: 'refused'; readonly problems: readonly string[] };

/** Reads the certificates of the ports that have one. */
export function openTls(config: Config): TlsOpened {
  const tls: Partial<Record<Port, PortTls>> = {};
  const problems: string[] = [];
  for (const port of PORTS) {
    const settings = config.tls[port];
    if (settings === undefined) continue;
    const read = readCertificate(`tls.${port}`, settings);
    if (read.type === 'refused') problems.push(read.problem);
    else tls[port] = new PortTls(settings, read.certificate);
  }
  return problems.length > 0 ? { type: 'refused', problems } : { type: 'tls', tls };
}

/** Where others reach the ports of this replica. */
interface Addresses {
  readonly peerUrl: string;
  readonly clientUrl: string;
}

/** What is wrong with certificates that the ports can use nevertheless. */
export function tlsComplaints(tls: Tls, addresses: Addresses | undefined): readonly Complaint[] {
  return PORTS.flatMap((port) => {
    const of = tls[port];
    if (of === undefined) return [];
    const { certificate, settings } = of;
    const url = port === 'client' ? addresses?.clientUrl : addresses?.peerUrl;
    const name = `tls.${port}`;
    const found = [
      dateComplaint(name, settings, certificate, Date.now()),
      url === undefined ? undefined : nameComplaint(name, settings, certificate, url),
      // The authorities of the client port sign the certificates of clients, not its own.
      port === 'peer' ? chainComplaint(name, settings, certificate) : undefined,
    ];
    return found.filter((complaint) => complaint !== undefined);
  });
}

export function ownAddresses({ members, replicaId }: Config): Addresses | undefined {
  return members.find(({ id }) => id === replicaId);
}

/** The part of the network between replicas that follows the secrets. */
interface SecretUser {
  setSecrets(secrets: PeerSecrets): void;
  readonly isSecretEverywhere: boolean;
}

export interface CredentialsOptions {
  readonly loaded: RunnableConfig;
  readonly variables: SecretVariables;
  readonly tls: Tls;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
}

type Files = Pick<Config, 'secretFile' | 'previousSecretFile' | 'tls'>;

export class Credentials {
  readonly tls: Tls;
  readonly #logger: CredentialsOptions['logger'];
  readonly #variables: SecretVariables;
  #files: Files;
  #secrets: Secrets;
  /**
   * The secrets before each change, latest first. They are accepted until every peer uses the new
   * one: a peer may have missed the latest change, and even the one before.
   */
  #replaced: readonly Uint8Array[] = [];
  #addresses: Addresses | undefined;
  #user: SecretUser | undefined;
  /** Problems with files that were read again, by what they are for. */
  readonly #refused = new Map<string, string>();
  #warnings: readonly string[] = [];
  #stamps: Promise<string>;

  constructor({ loaded, logger, tls, variables }: CredentialsOptions) {
    this.tls = tls;
    this.#logger = logger;
    this.#variables = variables;
    this.#files = loaded.config;
    this.#secrets = loaded.secrets;
    this.#addresses = ownAddresses(loaded.config);
    this.#report();
    this.#stamps = this.#readStamps();
    this.#plan();
  }

  get warnings(): readonly string[] {
    return this.#warnings;
  }

  /** By port. */
  get certificates(): Readonly<Record<string, Validity>> {
    return Object.fromEntries(
      PORTS.flatMap((port) => {
        const tls = this.tls[port];
        if (tls === undefined) return [];
        const { validFromMs, validUntilMs } = tls.certificate;
        return [[port, { validFromMs, validUntilMs }]];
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

  /** Tells the network of each change. Call the returned function to end that. */
  follow(user: SecretUser): () => void {
    this.#user = user;
    return () => {
      if (this.#user === user) this.#user = undefined;
    };
  }

  /** The membership names these addresses, so the certificates must have them. */
  setAddresses(addresses: Addresses | undefined): void {
    this.#addresses = addresses;
    this.#report();
  }

  /** After SIGHUP: the settings may name other files now. */
  reload({ config, secrets }: Pick<RunnableConfig, 'config' | 'secrets'>): void {
    this.#files = config;
    this.#takeSecrets(secrets);
    this.#readCertificates();
    this.#stamps = this.#readStamps();
  }

  #plan(): void {
    setTimeout(() => void this.#look(), LOOK_MS).unref();
  }

  async #look(): Promise<void> {
    const known = this.#stamps;
    const before = await known;
    const found = await this.#readStamps();
    // What was refused may be right by now: a certificate for tomorrow, or for a new address.
    if (found !== before || this.#refused.size > 0) {
      await new Promise<void>((resolve) => setTimeout(resolve, SETTLE_MS).unref());
      const isSettled = (await this.#readStamps()) === found;
      // SIGHUP may have read the files meanwhile.
      if (isSettled && this.#stamps === known) {
        this.#stamps = Promise.resolve(found);
        this.#readSecrets();
        this.#readCertificates();
      }
    }
    this.#forgetReplaced();
    this.#report();
    this.#plan();
  }

  /** Changes whenever one of the files does, also if a link now leads to another file. */
  async #readStamps(): Promise<string> {
    const { previousSecretFile, secretFile, tls } = this.#files;
    const certificates = PORTS.flatMap((port) => {
      const files = tls[port];
      return files === undefined ? [] : [files.certFile, files.keyFile, files.caFile];
    });
    const stamps: string[] = [];
    for (const file of [secretFile, previousSecretFile, ...certificates]) {
      // One after the other: if the disk hangs, this occupies one thread only.
      if (file !== undefined) stamps.push(await stampOf(file));
    }
    return stamps.join('\n');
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
    if (before.secret === undefined || secrets.secret === undefined) {
      this.#logger.warn('a secret was set or removed; that takes effect at the next start');
      return;
    }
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

  #readCertificates(): void {
    for (const port of PORTS) {
      const tls = this.tls[port];
      const settings = this.#files.tls[port];
      if (tls === undefined || settings === undefined) continue;
      const read = readCertificate(`tls.${port}`, settings);
      if (read.type === 'refused') {
        this.#refuse(port, `${read.problem}; the port keeps its certificate`);
        continue;
      }
      const { certificate } = read;
      const trouble = this.#brokenBy(port, new PortTls(settings, certificate));
      if (trouble !== undefined && this.#brokenBy(port, tls) === undefined) {
        this.#refuse(port, `${trouble}; until then, the port keeps its certificate`);
        continue;
      }
      this.#refused.delete(port);
      const { ca, cert, key } = tls.certificate;
      tls.replace(settings, certificate);
      if (certificate.cert === cert && certificate.key === key && certificate.ca === ca) continue;
      const until = dateText(certificate.validUntilMs);
      this.#logger.info(`tls.${port}: using the new certificate, valid until ${until}`);
    }
    this.#report();
  }

  /** Why connections to the port would fail with this certificate. */
  #brokenBy(port: Port, tls: PortTls): string | undefined {
    return tlsComplaints({ [port]: tls }, this.#addresses).find(({ isBroken }) => isBroken)?.text;
  }

  #refuse(what: string, problem: string): void {
    this.#refused.set(what, problem);
    this.#report();
  }

  /** Logs each warning when it begins, and when it is over. */
  #report(): void {
    const complaints = tlsComplaints(this.tls, this.#addresses).map(({ text }) => text);
    const now = [...this.#refused.values(), ...complaints];
    for (const text of now) if (!this.#warnings.includes(text)) this.#logger.warn(text);
    for (const text of this.#warnings) {
      if (!now.includes(text)) this.#logger.info(`resolved: ${text}`);
    }
    this.#warnings = now;
  }
}

async function stampOf(file: string): Promise<string> {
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
