/**
 * Reads a port's certificate, key and CAs. Files that could never work are refused here. Problems
 * that depend on the date or on the other end of a connection are validation errors, which
 * validation.ts reports.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { type Stats, statSync } from 'node:fs';
import { isPrivate } from '../config/secret.ts';
import { readFileText } from '../config/text-encoding.ts';
import { messageOf } from '../runtime/errors.ts';

/** The paths of a port's TLS files, from its settings. */
export interface CertificateFiles {
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile?: string;
}

/** A port's certificate, key and CAs, as the PEM strings that Node's TLS takes. */
export interface PortCertificate {
  readonly cert: string;
  readonly key: string;
  /** The trusted CAs, or `undefined` for those that this machine trusts by default. */
  readonly ca: string | undefined;
  /** The parsed contents of `cert`: the port's certificate, then the chain sent with it. */
  readonly chain: Certificates;
  /** The parsed contents of `ca`. */
  readonly caCertificates: readonly X509Certificate[];
  /** The issuer chain of the port's certificate, nearest first, drawn from `cert` and `ca`. */
  readonly signers: readonly X509Certificate[];
}

export type CertificateRead =
  | { readonly type: 'certificate'; readonly certificate: PortCertificate }
  | { readonly type: 'refused'; readonly problem: string };

const FOR_SERVERS = '1.3.6.1.5.5.7.3.1';
const PEM = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;
const MAX_FILE_BYTES = 4_194_304;

/** An error for the operator. Its message begins with the name of the setting. */
class Refusal extends Error {}

/** Loads and checks a port's TLS files. `port` is its settings prefix, such as `tls.client`. */
export function readCertificate(port: string, files: CertificateFiles): CertificateRead {
  const { caFile, certFile, keyFile } = files;
  try {
    const cert = textOf(`${port}.certFile`, certFile);
    const chain = certificatesIn(`${port}.certFile: ${certFile}`, cert);
    const [leaf] = chain;
    const key = textOf(`${port}.keyFile`, keyFile);
    if (process.platform !== 'win32' && !isPrivate(statOf(`${port}.keyFile`, keyFile))) {
      throw new Refusal(
        `${port}.keyFile: other users can read or write ${keyFile}; run: chmod 600 ${keyFile}`,
      );
    }
    const privateKey = keyIn(`${port}.keyFile: ${keyFile}`, key);
    if (!leaf.checkPrivateKey(privateKey)) {
      throw new Refusal(
        `${port}.keyFile: ${keyFile} is not the key of the first certificate in ${certFile}`,
      );
    }
    const purposes = purposesOf(leaf);
    if (purposes.length > 0 && !purposes.includes(FOR_SERVERS)) {
      throw new Refusal(
        `${port}.certFile: the certificate in ${certFile} is not for servers; make one with the ` +
          'purpose `serverAuth`',
      );
    }
    const ca = caFile === undefined ? undefined : textOf(`${port}.caFile`, caFile);
    const caCertificates = ca === undefined ? [] : certificatesIn(`${port}.caFile: ${caFile}`, ca);
    const problem = opensslProblem({ cert, key, ca });
    if (problem !== undefined) {
      throw new Refusal(`${port}.certFile: OpenSSL rejects ${certFile}: ${problem}`);
    }
    const signers = signersOf(leaf, [...caCertificates, ...chain.slice(1)]);
    return { type: 'certificate', certificate: { cert, key, ca, chain, caCertificates, signers } };
  } catch (error) {
    if (error instanceof Refusal) return { type: 'refused', problem: error.message };
    throw error;
  }
}

/** Builds a certificate's issuer chain. For a renewed CA, picks the copy that expires last. */
function signersOf(
  signed: X509Certificate,
  others: readonly X509Certificate[],
): readonly X509Certificate[] {
  // Also match by name: `checkIssued` skips non-signing issuers, which the handshake must see.
  const isSigner = (one: X509Certificate): boolean =>
    (signed.checkIssued(one) || one.subject === signed.issuer) && signed.verify(one.publicKey);
  const signer = isSigner(signed) ? undefined : lastToExpire(others.filter(isSigner));
  if (signer === undefined) return [];
  const rest = others.filter((one) => one !== signer);
  return [signer, ...signersOf(signer, rest)];
}

export function lastToExpire(all: readonly X509Certificate[]): X509Certificate | undefined {
  return all.toSorted((one, other) => Date.parse(one.validTo) - Date.parse(other.validTo)).at(-1);
}

/**
 * Returns OpenSSL's reason for rejecting the TLS files, if any. Its rules, such as the minimum key
 * size, vary by Node version.
 */
function opensslProblem({ ca, ...own }: Pick<PortCertificate, 'ca' | 'cert' | 'key'>) {
  try {
    const { createSecureContext } = process.getBuiltinModule('node:tls');
    createSecureContext({ ...own, ...(ca === undefined ? {} : { ca }) });
    return undefined;
  } catch (error) {
    const reason = error instanceof Error && 'reason' in error ? error.reason : error;
    return String(reason);
  }
}

function textOf(setting: string, file: string): string {
  const { size } = statOf(setting, file);
  if (size > MAX_FILE_BYTES) {
    throw new Refusal(`${setting}: ${file} is too large for a certificate`);
  }
  return reading(setting, () => readFileText(file));
}

function statOf(setting: string, file: string): Stats {
  return reading(setting, () => statSync(file));
}

/** Rethrows read errors as a `Refusal`: a file may briefly vanish while it is being replaced. */
function reading<T>(setting: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new Refusal(`${setting}: ${messageOf(error)}`);
  }
}

type Certificates = readonly [X509Certificate, ...X509Certificate[]];

function certificatesIn(where: string, text: string): Certificates {
  const [first, ...others] = text.match(PEM) ?? [];
  if (first === undefined) {
    throw new Refusal(`${where} has no certificate in PEM format (-----BEGIN CERTIFICATE-----)`);
  }
  try {
    return [new X509Certificate(first), ...others.map((pem) => new X509Certificate(pem))];
  } catch {
    throw new Refusal(`${where} has a damaged certificate`);
  }
}

/** Parses a private key. OpenSSL's errors are not passed on, because they could quote the file. */
function keyIn(where: string, text: string): KeyObject {
  try {
    return createPrivateKey(text);
  } catch {
    const isLocked = text.includes('ENCRYPTED');
    throw new Refusal(
      isLocked
        ? `${where} is protected by a passphrase; remove it with: openssl pkey -in OLD -out NEW`
        : `${where} has no private key in PEM format`,
    );
  }
}

/** Node names the extended key usage `keyUsage`. It is `undefined` if there is none. */
function purposesOf(certificate: X509Certificate): readonly string[] {
  const usage: readonly string[] | undefined = certificate.keyUsage;
  return usage ?? [];
}
