/**
 * Judges JWTs. Only the signature is costly, so what is remembered of a JWT is which key has signed
 * it. Its verdict follows from that and from the current time, settings and keys: a reload or a
 * withdrawn key therefore reaches cached JWTs and open streams alike.
 */
import { createHash } from 'node:crypto';
import { compactVerify } from 'jose/jws/compact/verify';
import { decodeJwt } from 'jose/jwt/decode';
import type { IssuerSettings } from '../../config/jwt-settings.ts';
import type { Notice } from '../../notices/notice.ts';
import { messageOf } from '../../runtime/errors.ts';
import { type Claims, quoted, readClaims, tokenFor, whyNoRule } from './claims.ts';
import { IssuerKeys, type KeysOptions } from './issuer-keys.ts';
import type { PublicKey } from './public-keys.ts';
import type { Jwts, JwtVerdict, SentJwt } from './sent-jwt.ts';
import { SignatureQueue } from './signature-queue.ts';

export interface VerifierOptions extends KeysOptions {
  readonly wallMs: () => number;
}

export interface Issuer {
  readonly settings: IssuerSettings;
  /** The keys that were just read from its file. */
  readonly keys?: readonly PublicKey[] | undefined;
}

interface Entry extends SentJwt {
  readonly hash: string;
  readonly text: string;
}

/** What is known about a well-formed JWT. */
interface Evidence {
  readonly claims: Claims;
  readonly seenAtMs: number;
  /** The `text` of the key that has signed it, and all that the key has signed. */
  signed: { readonly by: string; readonly claims: Readonly<Record<string, unknown>> } | undefined;
  /** The `text` of each key that has not signed it. */
  readonly tried: Set<string>;
  /** The last verdict that the time has no part in, which holds until `#changes` grows. */
  known: { readonly changes: number; readonly verdict: JwtVerdict } | undefined;
}

/** For each of the two caches, by the length of the JWTs. Kubernetes' have about 1 kB. */
export const CACHE_BYTES = 4_194_304;
const MIN_ENTRY_BYTES = 1024;
/** Three parts in base64url, of which the first begins with `{`. */
const FORM = /^e[wy][\w-]+\.[\w-]+\.[\w-]*$/;
const QUOTED = malformed('it is in quotes: save it without them, as "jq -r" does');
const NO_KEY_YET: JwtVerdict = { type: 'unchecked', why: 'its key is not loaded yet' };
const NO_TURN_YET: JwtVerdict = { type: 'unchecked', why: 'too many signatures are waiting' };

export class JwtVerifier implements Jwts {
  readonly #options: VerifierOptions;
  readonly #queue = new SignatureQueue();
  /** Apart from the others, so that no flood evicts a JWT that has signed in. */
  readonly #accepted = new Cache();
  readonly #others = new Cache();
  #issuers: ReadonlyMap<string, IssuerKeys> = new Map();
  /** Counts the changes of settings and keys. */
  #changes = 0;
  #reviewedChanges = 0;
  /**
   * The first expiry among the JWTs accepted since `review` last returned true. All streams are
   * checked then, so that theirs count again.
   */
  #nextExpiryMs = Infinity;

  constructor(options: VerifierOptions) {
    this.#options = options;
  }

  get warnings(): readonly Notice[] {
    return [...this.#issuers.values()].flatMap(({ warning }) => warning ?? []);
  }

  /** Replaces all issuers, and loads their keys. One that stays keeps its keys meanwhile. */
  configure(issuers: readonly Issuer[]): void {
    const changed = (): void => void (this.#changes += 1);
    const next = issuers.map(({ keys, settings }) => {
      const kept = this.#issuers.get(settings.issuer)?.all;
      return new IssuerKeys({ settings, keys: keys ?? kept ?? [] }, this.#options, changed);
    });
    this.#issuers = new Map(next.map((one) => [one.settings.issuer, one]));
    changed();
    for (const one of next) one.review();
  }

  review(): boolean {
    for (const issuer of this.#issuers.values()) issuer.review();
    const hasExpiry = this.#options.wallMs() >= this.#nextExpiryMs;
    if (!hasExpiry && this.#reviewedChanges === this.#changes) return false;
    this.#reviewedChanges = this.#changes;
    this.#nextExpiryMs = Infinity;
    return true;
  }

  find(secret: string): SentJwt | undefined {
    if (secret.startsWith('"') && FORM.test(secret.slice(1, -1))) return QUOTED;
    if (!FORM.test(secret)) return undefined;
    const hash = createHash('sha256').update(secret).digest('base64');
    const accepted = this.#accepted.get(hash);
    if (accepted !== undefined) return accepted;
    const entry = this.#others.get(hash) ?? this.#entryOf(hash, secret);
    this.#keep(entry);
    return entry;
  }

  #keep(entry: Entry): void {
    (entry.judge().type === 'accepted' ? this.#accepted : this.#others).add(entry);
  }

  #entryOf(hash: string, text: string): Entry {
    const claims = readClaims(text);
    if (typeof claims === 'string') return { hash, text, ...malformed(claims) };
    // Like a wrong signature, this may be the only sign that the issuer has replaced a key.
    const named = this.#issuers.get(claims.issuer);
    if (named?.forbidsAlgorithm(claims) === true) named.want();
    const seenAtMs = this.#options.clock.nowMs();
    const evidence = {
      claims,
      seenAtMs,
      signed: undefined,
      tried: new Set<string>(),
      known: undefined,
    };
    const entry: Entry = {
      hash,
      text,
      judge: () => this.#judge(evidence),
      check: (address, done) => {
        const work = (): Promise<void> => this.#verify(entry, evidence);
        const inTurn = (): void =>
          entry.judge() === NO_TURN_YET ? this.#queue.add(address, { work, done }) : done();
        const issuer = this.#issuers.get(claims.issuer);
        if (issuer !== undefined && entry.judge() === NO_KEY_YET) issuer.want(inTurn);
        else inTurn();
      },
    };
    return entry;
  }

  /** The expiry comes first, because callers are told of it: so it says nothing of the issuers. */
  #judge(evidence: Evidence): JwtVerdict {
    const { fromMs, untilMs } = evidence.claims;
    const wallMs = this.#options.wallMs();
    if (wallMs >= untilMs) return { type: 'expired', why: 'it has expired' };
    if (wallMs < fromMs) return refused('it is not valid yet: compare the clocks');
    const { known } = evidence;
    const verdict = known?.changes === this.#changes ? known.verdict : this.#renew(evidence);
    if (verdict.type === 'accepted') this.#awaitExpiry(untilMs);
    return verdict;
  }

  #renew(evidence: Evidence): JwtVerdict {
    try {
      const verdict = this.#verdictOf(evidence);
      if (verdict.type !== 'unchecked') evidence.known = { changes: this.#changes, verdict };
      return verdict;
    } catch (error) {
      // Timers and the queue of signatures judge too, where no request would catch this.
      return refused(`Synod has failed to judge it: ${quoted(messageOf(error))}`);
    }
  }

  /** Makes `review` return true from this time on, so that the JWT's streams are ended. */
  #awaitExpiry(untilMs: number): void {
    this.#nextExpiryMs = Math.min(this.#nextExpiryMs, untilMs);
  }

  /** The rules come after the signature, or the time of a refusal would show a forger the rules. */
  #verdictOf({ claims, seenAtMs, signed, tried }: Evidence): JwtVerdict {
    const { algorithm, audiences, keyId, subject } = claims;
    const issuer = this.#issuers.get(claims.issuer);
    if (issuer === undefined) return refused(`the issuer ${quoted(claims.issuer)} is not trusted`);
    const { audience } = issuer.settings;
    if (audiences.length === 0)
      return refused(`its audience is missing: it must be ${quoted(audience)}`);
    if (!audiences.includes(audience))
      return refused(`its audience is ${quoted(audiences[0])}, not ${quoted(audience)}`);
    const keys = issuer.candidatesFor(claims);
    if (signed !== undefined && keys.some(({ text }) => text === signed.by)) {
      const token = tokenFor(issuer.settings, signed.claims);
      if (token !== undefined) return { type: 'accepted', token, subject };
      return { type: 'refused', why: whyNoRule(issuer.settings, signed.claims), subject };
    }
    if (keys.some(({ text }) => !tried.has(text))) return NO_TURN_YET;
    if (keys.length > 0) return refused('its signature is wrong');
    // An issuer may sign with a key as soon as it publishes it.
    if (issuer.loadedAtMs < seenAtMs && !issuer.forbidsAlgorithm(claims)) return NO_KEY_YET;
    if (signed !== undefined) return refused('the issuer has withdrawn its key');
    if (keyId === undefined)
      return refused(`it has no "kid", and the issuer has no key for ${algorithm}`);
    return refused(`the issuer has no key ${quoted(keyId)} for ${algorithm}`);
  }

  async #verify(entry: Entry, evidence: Evidence): Promise<void> {
    if (entry.judge() !== NO_TURN_YET) return;
    const { claims } = evidence;
    for (const key of this.#issuers.get(claims.issuer)?.candidatesFor(claims) ?? []) {
      if (await isSignedBy(entry.text, key, claims)) {
        evidence.signed = { by: key.text, claims: decodeJwt(entry.text) };
        return this.#keep(entry);
      }
      evidence.tried.add(key.text);
    }
    // Without key ids, a wrong signature is the only sign of a new key.
    this.#issuers.get(claims.issuer)?.want();
  }
}

/** Forgets the entry that was added first. */
class Cache {
  readonly #entries = new Map<string, Entry>();
  #bytes = 0;

  get(hash: string): Entry | undefined {
    return this.#entries.get(hash);
  }

  add(entry: Entry): void {
    if (this.#entries.has(entry.hash)) return;
    this.#entries.set(entry.hash, entry);
    this.#bytes += bytesOf(entry);
    for (const oldest of this.#entries.values()) {
      if (this.#bytes <= CACHE_BYTES) return;
      this.#entries.delete(oldest.hash);
      this.#bytes -= bytesOf(oldest);
    }
  }
}

function bytesOf({ text }: Entry): number {
  return Math.max(text.length, MIN_ENTRY_BYTES);
}

function refused(why: string): JwtVerdict {
  return { type: 'refused', why };
}

function malformed(why: string): SentJwt {
  const verdict = refused(why);
  return { judge: () => verdict, check: (_address, done) => done() };
}

function isSignedBy(jwt: string, { object }: PublicKey, { algorithm }: Claims): Promise<boolean> {
  return compactVerify(jwt, object, { algorithms: [algorithm] }).then(
    () => true,
    () => false,
  );
}
