/**
 * Finds non-fatal problems with a port's certificates: validity dates, host names, and trial
 * handshake failures. The port keeps serving, and the replica reports them.
 */
import type { X509Certificate } from 'node:crypto';
import { type Notice, notice } from '../notices/notice.ts';
import { lastToExpire } from './port-certificate.ts';
import type { PortTls } from './port-tls.ts';
import { certificateTrouble, UNKNOWN_CA } from './tls-failures.ts';
import type { HandshakeFailure } from './trial-handshake.ts';
import { dateText, type Validity, validityOf, WARN_BEFORE_MS, warnBeforeMs } from './validity.ts';

/**
 * Maximum CAs to check for expiry. A larger `caFile` is treated as a system bundle, in which some
 * CA is always about to expire.
 */
const MAX_WATCHED_CAS = 16;

export interface ValidationError extends Notice {
  /** Whether this problem already makes connections fail. */
  readonly isBroken: boolean;
}

export interface Circumstances {
  /** The prefix of the port's TLS settings. */
  readonly port: 'tls.client' | 'tls.peer';
  /** The port's advertised URLs. The certificate must cover the hosts of the `https://` ones. */
  readonly urls: readonly string[];
  /** Why the trial handshake failed, or `undefined` if it succeeded. */
  readonly failure: HandshakeFailure | undefined;
  readonly nowMs: number;
}

export function validateCertificate(
  tls: PortTls,
  circumstances: Circumstances,
): readonly ValidationError[] {
  const dates = dateErrors(tls, circumstances);
  const isExplained = isAboutDates(circumstances.failure) && dates.some(({ isBroken }) => isBroken);
  const hosts = circumstances.urls
    .map((url) => new URL(url))
    .filter(({ protocol }) => protocol === 'https:')
    .map(({ hostname }) => hostname.replace(/^\[(.*)\]$/, '$1'));
  return [
    ...dates,
    ...[...new Set(hosts)].map((host) => nameError(tls, circumstances, host)),
    isExplained ? undefined : handshakeError(tls, circumstances, hosts.length > 0),
    strayChainError(tls, circumstances),
  ].filter((validationError) => validationError !== undefined);
}

/** Validity of the certificate whose expiry breaks connections first: the port's or a CA's. */
export function firstToExpire(tls: PortTls): Validity {
  return [tls.certificate.chain[0], ...tls.certificate.signers, lastForClients(tls)]
    .filter((one) => one !== undefined)
    .map(validityOf)
    .reduce((first, one) => (one.validUntilMs < first.validUntilMs ? one : first));
}

/**
 * If the port requires client certificates, returns the trusted CA that expires last. No client
 * certificate is valid after that date.
 */
function lastForClients({ certificate, settings }: PortTls): X509Certificate | undefined {
  return settings.requireCertificate ? lastToExpire(certificate.caCertificates) : undefined;
}

function isAboutDates(failure: HandshakeFailure | undefined): boolean {
  return failure?.code === 'CERT_HAS_EXPIRED' || failure?.code === 'CERT_NOT_YET_VALID';
}

function dateErrors(tls: PortTls, { failure, nowMs, port }: Circumstances) {
  const { caCertificates, chain, signers } = tls.certificate;
  const { caFile, certFile } = tls.settings;
  const [leaf] = chain;
  const own = validityOf(leaf);
  const found: ValidationError[] = [];
  const place = { setting: `${port}.certFile`, file: certFile, what: 'the certificate' };
  const ofLeaf = dateError(leaf, place, { beforeMs: warnBeforeMs(own), nowMs });
  if (ofLeaf !== undefined) found.push(ofLeaf);
  for (const one of watchedCas(tls)) {
    const validity = validityOf(one);
    // Use the full warning period for a CA that expires no later than the port's certificate.
    const isEarly = validity.validUntilMs <= own.validUntilMs;
    const beforeMs = isEarly ? WARN_BEFORE_MS : warnBeforeMs(validity);
    const [setting, file = ''] = caCertificates.includes(one)
      ? ['caFile', caFile]
      : ['certFile', certFile];
    const isNeeded =
      (signers.includes(one) && isAboutDates(failure)) || one === lastForClients(tls);
    const what = `the certificate of the CA ${oneLine(one.subject)}`;
    const ofCa = dateError(one, { setting: `${port}.${setting}`, file, what }, { beforeMs, nowMs });
    if (ofCa !== undefined) found.push({ ...ofCa, isBroken: ofCa.isBroken && isNeeded });
  }
  return found;
}

/** The CAs to check for expiry. Skips those for which the files also hold a renewed copy. */
function watchedCas(tls: PortTls): readonly X509Certificate[] {
  const { caCertificates, chain, signers } = tls.certificate;
  const isBundle = caCertificates.length > MAX_WATCHED_CAS;
  const all = [
    ...signers,
    lastForClients(tls),
    ...(isBundle ? [] : caCertificates),
    ...chain.slice(1),
  ]
    .filter((one) => one !== undefined)
    .filter(({ fingerprint256 }) => fingerprint256 !== chain[0].fingerprint256);
  const latestOf = ({ publicKey, subject }: X509Certificate): X509Certificate | undefined =>
    lastToExpire(
      all.filter((one) => one.subject === subject && one.publicKey.equals(publicKey)).toReversed(),
    );
  return [...new Set(all)].filter((one) => latestOf(one) === one);
}

const DATE_WORDS = {
  certificate_not_yet_valid: ['is not valid before', 'wait, or correct the clock of this machine'],
  certificate_expired: ['expired on', 'replace it'],
  certificate_expiring: ['expires on', 'replace it'],
} as const;

function dateError(
  certificate: X509Certificate,
  { file, setting, what }: Readonly<Record<'file' | 'setting' | 'what', string>>,
  { beforeMs, nowMs }: Readonly<Record<'beforeMs' | 'nowMs', number>>,
): ValidationError | undefined {
  const { validFromMs, validUntilMs } = validityOf(certificate);
  const found = (code: keyof typeof DATE_WORDS, atMs: number): ValidationError => {
    const [verb, advice] = DATE_WORDS[code];
    const text = `${setting}: ${what} in ${file} ${verb} ${dateText(atMs)}: ${advice}`;
    const time = new Date(atMs).toISOString();
    const values = { setting, subject: oneLine(certificate.subject), file, time };
    return { ...notice(code, values, text), isBroken: code !== 'certificate_expiring' };
  };
  if (nowMs < validFromMs) return found('certificate_not_yet_valid', validFromMs);
  if (nowMs >= validUntilMs) return found('certificate_expired', validUntilMs);
  return validUntilMs - nowMs < beforeMs ? found('certificate_expiring', validUntilMs) : undefined;
}

function nameError(
  { certificate, settings }: PortTls,
  { port }: Circumstances,
  host: string,
): ValidationError | undefined {
  const [leaf] = certificate.chain;
  const values = { setting: `${port}.certFile`, file: settings.certFile, host };
  const { checkServerIdentity } = process.getBuiltinModule('node:tls');
  if (checkServerIdentity(host, leaf.toLegacyObject()) !== undefined) {
    const names = leaf.subjectAltName ?? 'no name at all';
    return { ...notice('certificate_wrong_host', { ...values, names }), isBroken: true };
  }
  if (port === 'tls.peer' || leaf.subjectAltName !== undefined) return undefined;
  return { ...notice('certificate_without_alt_name', values), isBroken: false };
}

/** Explains a failed trial handshake. `isInUse` is true if the port is reached over TLS. */
function handshakeError(
  { certificate, settings }: PortTls,
  { failure, port }: Circumstances,
  isInUse: boolean,
): ValidationError | undefined {
  if (failure === undefined) return undefined;
  const { caFile, certFile } = settings;
  const what = `the certificate in ${certFile}`;
  const broken = (detail: string): ValidationError => ({
    ...notice('certificate_refused', { setting: `${port}.certFile`, detail }),
    isBroken: true,
  });
  const trouble = certificateTrouble(failure.code);
  const isUnknown = trouble === UNKNOWN_CA || failure.code === 'DEPTH_ZERO_SELF_SIGNED_CERT';
  if (isUnknown && port === 'tls.peer') {
    const from = `has signed ${what}, which comes from ${oneLine(certificate.chain[0].issuer)}`;
    const advice = `put this CA into ${port}.caFile, or the intermediate certificates into certFile`;
    if (caFile !== undefined) return broken(`no CA in ${caFile} ${from}: ${advice}`);
    return isInUse ? broken(`no CA that this machine trusts ${from}: ${advice}`) : undefined;
  }
  if (failure.role === 'client' && failure.code === 'INVALID_PURPOSE') {
    return broken(
      `${what}, or a CA that has signed it, lacks the purpose \`clientAuth\`, which replicas with ` +
        'requireCertificate ask of each other: make one with `serverAuth` and `clientAuth`',
    );
  }
  const others = port === 'tls.peer' ? 'other replicas' : 'clients';
  const isVague = trouble === failure.code || failure.code === 'UNSPECIFIED';
  const why = isVague ? opensslReason(failure.message) : trouble;
  const advice = failure.code === 'INVALID_PURPOSE' ? PURPOSE_ADVICE : 'replace it';
  return broken(`${others} will refuse ${what} in the handshake (${why}): ${advice}`);
}

const PURPOSE_ADVICE =
  'it needs the key usage `digitalSignature`, and each signer must be a CA that allows `serverAuth`';

/** Extracts the reason from an OpenSSL error, dropping any thread address and source line. */
function opensslReason(message: string): string {
  return /:SSL routines:[^:]*:([^:]+)/.exec(message)?.[1] ?? message;
}

/**
 * Warns if the chain lacks the leaf certificate's issuer, which can happen after a renewal. This is
 * not fatal, because clients may trust the leaf anyway.
 */
function strayChainError(
  { certificate: { chain, signers }, settings }: PortTls,
  { port }: Circumstances,
): ValidationError | undefined {
  const [leaf, next] = chain;
  if (next === undefined || signers.length > 0 || leaf.issuer === leaf.subject) return undefined;
  const values = {
    setting: `${port}.certFile`,
    file: settings.certFile,
    issuer: oneLine(leaf.issuer),
  };
  return { ...notice('certificate_without_issuer', values), isBroken: false };
}

function oneLine(name: string | undefined): string {
  return name?.replaceAll('\n', ', ') ?? 'without a name';
}
