/** Certificates of any kind, also wrong ones, in a folder that ends with the test. */
import { webcrypto } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import path from 'node:path';
import type { CertificateFiles } from '../../src/certificates/port-certificate.ts';
import { makeFolder } from './pipe.ts';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const HOUR_MS = 3_600_000;

export interface CertificateOptions {
  readonly name?: string;
  readonly host?: string;
  /** A second DNS name, for clients that cannot ask for an IP address. */
  readonly alias?: string;
  /** In hours from now. */
  readonly from?: number;
  readonly until?: number;
  readonly purpose?: 'serverAuth' | 'clientAuth';
  /** With a key that is too short for OpenSSL. */
  readonly isWeak?: boolean;
  /** Its key may only encrypt, and so cannot sign a handshake. */
  readonly cannotSign?: boolean;
  /** Names the host as its common name only. */
  readonly hasNoAltName?: boolean;
  /** The certificates of these follow it in its file. */
  readonly chain?: readonly TestCa[];
}

export interface CaOptions extends Pick<CertificateOptions, 'from' | 'purpose' | 'until'> {
  /** Makes it an intermediate CA. */
  readonly signer?: TestCa;
  readonly isCa?: boolean;
}

export class TestCa {
  readonly folder = makeFolder();
  readonly caFile = path.join(this.folder, 'ca.crt');
  readonly #keys: webcrypto.CryptoKeyPair;
  readonly #subject: string;
  #made = 0;

  private constructor(keys: webcrypto.CryptoKeyPair, subject: string) {
    this.#keys = keys;
    this.#subject = subject;
  }

  static async create(name = 'Test', options: CaOptions = {}): Promise<TestCa> {
    const ca = new TestCa(await newKeys(), `CN=${name} CA`);
    await ca.renew(options);
    return ca;
  }

  get pem(): string {
    return readFileSync(this.caFile, 'utf8');
  }

  /** Replaces its certificate by one with the same name and key. */
  async renew(options: CaOptions = {}): Promise<void> {
    const { from = -24 * 365, isCa = true, purpose, signer = this, until = 24 * 3650 } = options;
    const x509 = await library();
    const usages = purpose === undefined ? [] : [x509.ExtendedKeyUsage[purpose]];
    const certificate = await x509.X509CertificateGenerator.create({
      subject: this.#subject,
      issuer: signer.#subject,
      publicKey: this.#keys.publicKey,
      signingKey: signer.#keys.privateKey,
      notBefore: new Date(Date.now() + from * HOUR_MS),
      notAfter: new Date(Date.now() + until * HOUR_MS),
      signingAlgorithm: ALGORITHM,
      extensions: [
        new x509.BasicConstraintsExtension(isCa, undefined, true),
        ...(usages.length === 0 ? [] : [new x509.ExtendedKeyUsageExtension(usages)]),
      ],
    });
    writeFileSync(this.caFile, `${certificate.toString('pem')}\n`);
  }

  /** Returns the settings of a port with a new certificate. */
  async certify(options: CertificateOptions = {}): Promise<Required<CertificateFiles>> {
    const { from = -1, host = '127.0.0.1', name = 'test', purpose, until = 24 * 365 } = options;
    const x509 = await library();
    const keys = await (options.isWeak === true ? shortKeys() : newKeys());
    const names = [host, ...(options.alias === undefined ? [] : [options.alias])].map((value) => {
      return { type: isIP(value) === 0 ? 'dns' : 'ip', value } as const;
    });
    const usages = purpose === undefined ? [] : [x509.ExtendedKeyUsage[purpose]];
    const certificate = await x509.X509CertificateGenerator.create({
      subject: `CN=${name}`,
      issuer: this.#subject,
      publicKey: keys.publicKey,
      signingKey: this.#keys.privateKey,
      notBefore: new Date(Date.now() + from * HOUR_MS),
      notAfter: new Date(Date.now() + until * HOUR_MS),
      signingAlgorithm: ALGORITHM,
      extensions: [
        ...(options.hasNoAltName === true ? [] : [new x509.SubjectAlternativeNameExtension(names)]),
        ...(options.cannotSign === true
          ? [new x509.KeyUsagesExtension(x509.KeyUsageFlags.dataEncipherment, true)]
          : []),
        ...(usages.length === 0 ? [] : [new x509.ExtendedKeyUsageExtension(usages)]),
      ],
    });
    const der = Buffer.from(await webcrypto.subtle.exportKey('pkcs8', keys.privateKey));
    const key = `-----BEGIN PRIVATE KEY-----\n${der.toString('base64')}\n-----END PRIVATE KEY-----\n`;
    this.#made += 1;
    const certFile = path.join(this.folder, `${this.#made}.crt`);
    const keyFile = path.join(this.folder, `${this.#made}.key`);
    const chain = (options.chain ?? []).map(({ pem }) => pem).join('');
    writeFileSync(certFile, `${certificate.toString('pem')}\n${chain}`);
    writeFileSync(keyFile, key, { mode: 0o600 });
    return { certFile, keyFile, caFile: this.caFile };
  }
}

function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
}

function shortKeys(): Promise<webcrypto.CryptoKeyPair> {
  const publicExponent = new Uint8Array([1, 0, 1]);
  const algorithm = {
    name: 'RSASSA-PKCS1-v1_5',
    modulusLength: 512,
    publicExponent,
    hash: 'SHA-256',
  };
  return webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
}

/** It asks `Reflect` for metadata that there is none of. */
async function library() {
  if (!('getMetadata' in Reflect)) {
    Object.assign(Reflect, { getMetadata: () => undefined, getOwnMetadata: () => undefined });
  }
  return import('@peculiar/x509');
}
