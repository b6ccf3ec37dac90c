/**
 * The folder that `synod init` writes:
 *
 *     operator/   the CA and its key, the cluster secret and the admin token; never deployed
 *     HOST/       the files to install on one machine
 *     retired/    the folders of machines that a restore has replaced
 */
import { randomBytes, X509Certificate } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { readFileText } from '../../config/text-encoding.ts';
import { makeCertificates } from '../../certificates/certificate-issuing.ts';
import type { ConnectOptions } from '../../client/client.ts';
import { type JsonObject, objectOf } from '../../client/json.ts';
import { loadConfig } from '../../config/config.ts';
import { readJson } from '../../config/handwritten-json.ts';
import type { Config } from '../../config/settings-schema.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { readNamed } from '../input.ts';
import { ownVersion } from '../own-version.ts';
import { folderOf, type Machine } from './machines.ts';
import {
  makeFolder,
  READABLE_BY_ALL,
  replaceFile,
  replaceTogether,
} from '../../runtime/user-files.ts';

const SECRET_BYTES = 32;
const SHIPPED = new URL('../../../../config/', import.meta.url);
/** The line of install.sh that says which version has written it, and so its folder. */
const SCRIPT_VERSION = /(?<=^script_version=)\S+/m;

export class ClusterFolder {
  readonly path: string;

  constructor(folder: string) {
    this.path = folder;
  }

  get isEmpty(): boolean {
    return !existsSync(this.path) || readdirSync(this.path).length === 0;
  }

  operatorFile(name: 'admin-token' | 'ca.crt' | 'ca.key' | 'secret'): string {
    return path.resolve(this.path, 'operator', name);
  }

  /** The operator's credentials. The client certificate is for replicas that require one. */
  credentials(): ConnectOptions {
    const file = (name: string): string => path.join(this.path, 'operator', name);
    const read = (name: string): string => readFileText(file(name));
    const hasCertificate = existsSync(file('client.crt')) && existsSync(file('client.key'));
    const own = hasCertificate && { cert: read('client.crt'), key: read('client.key') };
    return { token: read('admin-token'), ca: read('ca.crt'), ...own };
  }

  pathOf(machine: Machine): string {
    return path.join(this.path, folderOf(machine));
  }

  create(): void {
    makeFolder(path.join(this.path, 'operator'));
    // The folder holds secrets, and may be inside a git repository.
    writeReadable(path.join(this.path, '.gitignore'), '*\n');
    for (const name of ['secret', 'admin-token'] as const)
      replaceFile({ path: this.operatorFile(name), content: drawnSecret() });
  }

  /** Undoes `create` by emptying the folder. Only safe if the folder was empty before. */
  clear(): void {
    for (const name of existsSync(this.path) ? readdirSync(this.path) : []) {
      rmSync(path.join(this.path, name), { recursive: true });
    }
  }

  /**
   * Reads each machine's configuration into a map keyed by the path of its folder. Throws if a newer
   * version has written one of them, since every caller goes on to change the folders.
   */
  read(): ReadonlyMap<string, Config> {
    if (!existsSync(this.operatorFile('ca.key'))) {
      throw new UsageError(
        `${this.path} was not created by "synod init"`,
        "specify this cluster's folder:  --dir DIR",
      );
    }
    const configs = new Map<string, Config>();
    for (const name of readdirSync(this.path)) {
      const file = path.join(this.path, name, 'config.json');
      if (!existsSync(file)) continue;
      refuseNewer(path.join(this.path, name, 'install.sh'));
      const loaded = loadConfig({ flags: [{ name: '--config', value: file }], env: {} });
      if (loaded.type === 'refused') throw new UsageError(`${file} is wrong`, ...loaded.problems);
      if (loaded.type === 'config') configs.set(path.dirname(file), loaded.config);
    }
    return configs;
  }

  /** A machine's configuration as its file has it, without defaults. */
  writtenSettings(folder: string): JsonObject {
    const json = readJson(readNamed('--dir', path.join(folder, 'config.json')));
    return json.type === 'json' ? objectOf(json.value) : {};
  }

  async addMachine(machine: Machine, settings: object): Promise<void> {
    const folder = this.pathOf(machine);
    makeFolder(folder);
    await this.issueCertificate(folder, machine);
    for (const name of ['ca.crt', 'secret', 'admin-token'] as const) {
      const [content, file] = [readFileSync(this.operatorFile(name)), path.join(folder, name)];
      if (name === 'ca.crt') writeReadable(file, content);
      else replaceFile({ path: file, content });
    }
    for (const name of ['synod.service', 'install.sh'] as const) this.copyShipped(folder, name);
    const config = JSON.stringify(settings, undefined, 2);
    // Last, because a folder counts as a machine's once it has this file.
    writeReadable(path.join(folder, 'config.json'), `${config}\n`);
  }

  async issueCertificate(folder: string, { host, id }: Machine): Promise<void> {
    const [operator, name] = [path.join(this.path, 'operator'), `replica-${id}`];
    const made = await makeCertificates(operator, {
      hosts: [host],
      name,
      mayReplace: true,
      into: folder,
    });
    if (made.type === 'refused') throw new UsageError(made.problem);
  }

  copyShipped(folder: string, name: 'install.sh' | 'synod.service'): void {
    const text = readFileSync(new URL(name, SHIPPED), 'utf8');
    writeReadable(path.join(folder, name), text.replace(SCRIPT_VERSION, ownVersion()));
  }

  /** Renews the user certificates issued by `synod certs --user`, and returns their paths. */
  async renewUsers(): Promise<readonly string[]> {
    const operator = path.join(this.path, 'operator');
    const ca = readCertificate(this.operatorFile('ca.crt'));
    const files = readdirSync(operator).filter((file) =>
      /^(?!(?:ca|client)\.crt$).+\.crt$/.test(file),
    );
    const users = files.flatMap((file) => {
      const certificate = readCertificate(path.join(operator, file));
      const user: unknown = certificate.toLegacyObject().subject?.CN;
      const isOfUser =
        !certificate.ca &&
        certificate.subjectAltName === undefined &&
        certificate.verify(ca.publicKey);
      return isOfUser && typeof user === 'string' ? [{ user, name: path.parse(file).name }] : [];
    });
    for (const user of users) {
      const made = await makeCertificates(operator, { hosts: [], mayReplace: true, ...user });
      if (made.type === 'refused') throw new UsageError(made.problem);
    }
    return users.map(({ name }) => path.join(operator, `${name}.crt`));
  }

  hasCurrentSecret(folder: string): boolean {
    return readFileSync(path.join(folder, 'secret')).equals(
      readFileSync(this.operatorFile('secret')),
    );
  }

  /** All at once: a later renewal takes a folder with another secret for that of a removed machine. */
  replaceSecret(folders: readonly string[]): void {
    const content = drawnSecret();
    const files = [this.operatorFile('secret'), ...folders.map((one) => path.join(one, 'secret'))];
    replaceTogether(
      this.path,
      files.map((file) => ({ path: file, content })),
    );
  }
}

function refuseNewer(script: string): void {
  const [written] = (existsSync(script) && SCRIPT_VERSION.exec(readFileText(script))) || [];
  const own = ownVersion();
  if (written === undefined || written.localeCompare(own, 'en', { numeric: true }) <= 0) return;
  throw new CommandError(
    EXIT.failed,
    `${script} is of version ${written}, but this command is of ${own}, so nothing was changed`,
    [`install Synod ${written} or later on this machine, and repeat this`],
  );
}

function drawnSecret(): string {
  return `${randomBytes(SECRET_BYTES).toString('hex')}\n`;
}

function writeReadable(file: string, content: string | Uint8Array): void {
  replaceFile({ path: file, content, mode: READABLE_BY_ALL });
}

function readCertificate(file: string): X509Certificate {
  const bytes = readFileSync(file);
  try {
    return new X509Certificate(bytes);
  } catch {
    throw new UsageError(`${file} contains no valid certificate`, 'repair it, or move it away');
  }
}
