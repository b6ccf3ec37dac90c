/**
 * The two Secrets of a release. A hook generates them, and not a template, so that they are in no
 * manifest, need no `lookup`, and outlive an uninstall as the volumes do.
 */
import { randomBytes, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeCertificates } from '../certificates/certificate-issuing.ts';
import { type PortCertificate, readCertificate } from '../certificates/port-certificate.ts';
import { PortTls } from '../certificates/port-tls.ts';
import { tryAsPeers } from '../certificates/trial-handshake.ts';
import { readAdminToken, readSecrets } from '../config/secret.ts';
import { UsageError } from '../process/exit-status.ts';
import { openTemporaryFolder } from '../storage/directory/temporary-folder.ts';
import { hasSecret } from './declarations.ts';
import type { ReleaseObjects, SecretFiles } from './release-objects.ts';
import { idsUpTo, type Plan, podMember } from './release.ts';
import { failureText } from './steps.ts';

export interface Credentials extends Readonly<Record<'token' | 'ca' | 'cert' | 'key', string>> {
  readonly secret: Buffer;
}

const SECRET_BYTES = 32;
/** As long as the CA lasts, because nothing runs between upgrades that could renew it. */
const CERTIFICATE_DAYS = 3_650;

/** Creates the Secrets that are missing, and reissues a certificate that lacks a host. */
export async function generateSecrets(
  objects: ReleaseObjects,
  { auth, labels, tls }: Plan,
): Promise<void> {
  const provide = async (name: string, make: () => Promise<SecretFiles> | SecretFiles) => {
    const files = await objects.secret(name);
    if (files === undefined) await create(objects, name, await make(), labels);
    else await objects.label('secrets', name, labels);
    return files;
  };
  if (auth.isGenerated)
    await provide(auth.name, () => ({ secret: drawSecret(), 'admin-token': drawSecret() }));
  if (!tls.isGenerated) return;
  const files = await provide(tls.name, () => issue(tls.hosts, {}));
  if (files !== undefined && !tls.hosts.every((host) => covers(files['tls.crt'] ?? '', host)))
    await objects.updateSecret(tls.name, await issue(tls.hosts, files));
}

/** Reads the Secrets as a replica does. Rejects if the replicas could not work with them. */
export async function readCredentials(objects: ReleaseObjects, plan: Plan): Promise<Credentials> {
  const auth = await withSecret(objects, plan.auth.name, (file, refuse) => {
    const secrets = readSecrets(
      { secretFile: file('secret') },
      { secret: undefined, previousSecret: undefined },
    );
    const admin = readAdminToken(file('admin-token'), undefined);
    if (secrets.type === 'refused') throw refuse(secrets.problem);
    if (admin.type === 'refused') throw refuse(admin.problem);
    return { secret: Buffer.from(secrets.secrets.secret ?? []), token: admin.token ?? '' };
  });
  const { ca = '', cert, key } = await readTls(objects, plan.tls.name);
  const missing = neededHosts(plan).filter((host) => !covers(cert, host));
  if (missing.length > 0)
    throw new UsageError(`add ${missing.join(', ')} to the certificate in ${plan.tls.name}`);
  return { ...auth, ca, cert, key };
}

/** Keeps the CA in the tokens' Secrets that of the TLS Secret, which is renewed between upgrades. */
export async function copyCa(
  objects: ReleaseObjects,
  tls: string,
  secrets: readonly string[],
): Promise<string> {
  // The replicas keep their former files if the new ones are wrong, so the applications do too.
  const read = await readTls(objects, tls).catch((error: unknown) => failureText(error));
  if (typeof read === 'string') return `will try again: ${read}`;
  const renewed: string[] = [];
  for (const name of secrets)
    if (await objects.renewCa(name, tls, read.ca ?? '')) renewed.push(name);
  return renewed.length > 0
    ? `copied the CA to ${renewed.join(', ')}`
    : `watching the CA in ${tls}`;
}

function readTls(objects: ReleaseObjects, name: string): Promise<PortCertificate> {
  return withSecret(objects, name, async (file, refuse) => {
    const files = { certFile: file('tls.crt'), keyFile: file('tls.key'), caFile: file('ca.crt') };
    const read = readCertificate('tls', files);
    if (read.type === 'refused') throw refuse(read.problem);
    const settings = { ...files, requireCertificate: true, allowPlainText: false };
    const failure = await tryAsPeers(new PortTls(settings, read.certificate));
    if (failure === undefined) return read.certificate;
    throw refuse(
      `tls.crt must be valid, signed by a CA in ca.crt, and for "server auth" and "client auth" (${failure.message})`,
    );
  });
}

function neededHosts(plan: Plan): readonly string[] {
  return [
    ...idsUpTo(plan.replicas).map((id) => new URL(podMember(plan, id).peerUrl).hostname),
    `${plan.name}.${plan.namespace}.svc`,
    ...(Object.values(plan.tokens).some(hasSecret) ? [plan.name] : []),
  ];
}

async function withSecret<T>(
  objects: ReleaseObjects,
  name: string,
  use: (file: (key: string) => string, refuse: (problem: string) => Error) => Promise<T> | T,
): Promise<T> {
  const files = await objects.secret(name);
  // This is worth a retry: cert-manager may be about to issue it.
  if (files === undefined) throw new Error(`the Secret ${name} does not exist`);
  return inFolder(files, (folder) =>
    use(
      (key) => {
        if (key in files) return join(folder, key);
        throw new UsageError(`the Secret ${name} needs the key ${key}`);
      },
      (problem) => new UsageError(`the Secret ${name}: ${problem.replaceAll(`${folder}/`, '')}`),
    ),
  );
}

async function inFolder<T>(
  files: SecretFiles,
  use: (folder: string) => Promise<T> | T,
): Promise<T> {
  const { path: folder, remove } = await openTemporaryFolder(tmpdir());
  try {
    for (const [name, text] of Object.entries(files))
      writeFileSync(join(folder, name), text, { encoding: 'latin1', mode: 0o600 });
    return await use(folder);
  } finally {
    await remove();
  }
}

async function create(
  objects: ReleaseObjects,
  name: string,
  files: SecretFiles,
  labels: Plan['labels'],
): Promise<void> {
  if ((await objects.statefulSet()) === undefined) return objects.createSecret(name, files, labels);
  throw new UsageError(
    `the Secret ${name} is missing, and a new one would lock out the running replicas and clients`,
    'put it back, or uninstall the release and install it again, which keeps its data',
  );
}

function drawSecret(): string {
  return randomBytes(SECRET_BYTES).toString('hex');
}

function covers(pem: string, host: string): boolean {
  const certificate = new X509Certificate(pem);
  return (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
}

/** Uses the CA in `former`, if there is one. */
function issue(hosts: readonly string[], former: SecretFiles): Promise<SecretFiles> {
  return inFolder(former, async (folder) => {
    const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
    const made = await makeCertificates(folder, {
      hosts,
      days: CERTIFICATE_DAYS,
      mayReplace: true,
    });
    if (made.type === 'refused') throw new UsageError(`no certificate was made: ${made.problem}`);
    return {
      'ca.crt': read('ca.crt'),
      'ca.key': read('ca.key'),
      'tls.crt': read('replica.crt'),
      'tls.key': read('replica.key'),
    };
  });
}
