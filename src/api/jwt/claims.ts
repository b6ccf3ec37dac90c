/** The checks of a JWT that need no key. Section numbers are those of RFC 8725. */
import { decodeProtectedHeader } from 'jose/decode/protected_header';
import { decodeJwt } from 'jose/jwt/decode';
import type { IssuerSettings, WantedClaims } from '../../config/jwt-settings.ts';
import { MAX_SUBJECT_BYTES } from '../../kv/authorship.ts';
import { isObject } from '../../runtime/json-object.ts';
import { isAlgorithm } from './public-keys.ts';

/** What a JWT says, unproven. Without the other claims, whose objects a forger could make large. */
export interface Claims {
  readonly algorithm: string;
  readonly keyId: string | undefined;
  readonly issuer: string;
  readonly audiences: readonly string[];
  readonly subject: string;
  /** Wall-clock times, like those in the JWT. */
  readonly fromMs: number;
  readonly untilMs: number;
}

type Fields = Readonly<Record<string, unknown>>;

/** How far the issuer's clock may be ahead, for `nbf` and `iat`. `exp` has no tolerance. */
const CLOCK_TOLERANCE_MS = 60_000;
const QUOTED_CHARS = 200;
/** Real JWTs have a few levels. Some thousands would overflow the stack of whatever walks them. */
const MAX_LEVELS = 32;
const TRUST_DOMAIN = /^spiffe:\/\/[^/]+/;
/** 3.11: a JWT of another type, such as `logout+jwt`, was not issued for signing in. */
const TYPES = /^(?:application\/)?(?:jwt|jose|at\+jwt)$/i;

/** Returns the claims, or why no issuer's JWT may look like this. */
export function readClaims(jwt: string): Claims | string {
  const parts = decode(jwt);
  if (parts === undefined) return 'its header or its claims are not a JSON object in UTF-8';
  if (parts.some((part) => isDeeperThan(MAX_LEVELS, part)))
    return `it is nested deeper than ${MAX_LEVELS} levels`;
  const [{ alg, crit, kid, typ = 'JWT' }, all] = parts;
  const { aud, exp, iat = 0, nbf = 0, sub, iss = trustDomainOf(sub) } = all;
  if (!isAlgorithm(alg)) return `the algorithm ${quoted(alg)} is not allowed`;
  if (typeof typ !== 'string' || !TYPES.test(typ)) return `the type ${quoted(typ)} is not allowed`;
  if (crit !== undefined) return 'its header has "crit"';
  if (kid !== undefined && typeof kid !== 'string') return '"kid" is not a string';
  if (typeof iss !== 'string') return 'it has no "iss"';
  if (!isSubject(sub)) return `"sub" is not a text of 1 to ${MAX_SUBJECT_BYTES} bytes`;
  if (!isTime(exp)) return 'it has no "exp"';
  if (!isTime(nbf) || !isTime(iat)) return '"nbf" or "iat" is not a number';
  return {
    algorithm: alg,
    keyId: kid,
    issuer: iss,
    audiences: [aud].flat().filter((one) => typeof one === 'string'),
    subject: sub,
    fromMs: Math.max(nbf, iat) * 1000 - CLOCK_TOLERANCE_MS,
    untilMs: exp * 1000,
  };
}

/** The name of the token in the first rule that matches. */
export function tokenFor({ rules }: IssuerSettings, claims: Fields): string | undefined {
  const { sub } = claims;
  return rules.find((rule) => (rule.subject ?? sub) === sub && has(claims, rule.claims ?? {}))
    ?.token;
}

/** For the log: names the first claim that keeps the closest rule for this subject from matching. */
export function whyNoRule({ rules }: IssuerSettings, all: Fields): string {
  const { sub: subject } = all;
  const misses = rules.flatMap(({ claims = {}, subject: wanted = subject }, at) => {
    const wrong = Object.entries(claims).filter(([name, value]) => !has(all, { [name]: value }));
    const [first] = wrong;
    if (wanted !== subject || first === undefined) return [];
    const isPresent = wrong.every(([name]) => Object.hasOwn(all, name));
    return { at, first, isPresent, needsLists: has(all, withLists(claims, all)) };
  });
  const miss =
    misses.find(({ needsLists }) => needsLists) ??
    misses.find(({ isPresent }) => isPresent) ??
    misses[0];
  if (miss === undefined) return 'no rule matches';
  const [name, value] = miss.first;
  const found = Object.hasOwn(all, name) ? JSON.stringify(all[name]) : 'missing';
  const listed = withLists({ [name]: value }, all);
  const advice = has(all, listed)
    ? `: to match a member, write ${JSON.stringify(listed[name])}`
    : '';
  return `no rule matches; for rule ${miss.at + 1}, the claim ${quoted(name)} is ${found.slice(0, QUOTED_CHARS)}${advice}`;
}

/** Rewrites a rule's single values as lists, wherever the JWT has a list. */
function withLists(wanted: WantedClaims, claims: unknown): WantedClaims {
  const entries = Object.entries(wanted).map(([name, value]): [string, WantedClaims[string]] => {
    const claim = isObject(claims) ? claims[name] : undefined;
    if (Array.isArray(value)) return [name, value];
    if (typeof value === 'object') return [name, withLists(value, claim)];
    return [name, Array.isArray(claim) ? [value] : value];
  });
  return Object.fromEntries(entries);
}

/** A value from a JWT, made safe for the log. Anybody may have written it. */
export function quoted(value: unknown): string {
  return typeof value === 'string' ? JSON.stringify(value.slice(0, QUOTED_CHARS)) : '(no text)';
}

function decode(jwt: string): readonly [Fields, Fields] | undefined {
  try {
    return [decodeProtectedHeader(jwt), decodeJwt(jwt)];
  } catch {
    return undefined;
  }
}

function isDeeperThan(levels: number, value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return levels === 0 || Object.values(value).some((part) => isDeeperThan(levels - 1, part));
}

/** SPIFFE's JWTs need no `iss`: the trust domain in the subject says whose keys count. */
function trustDomainOf(subject: unknown): string | undefined {
  return typeof subject === 'string' ? TRUST_DOMAIN.exec(subject)?.[0] : undefined;
}

function has(claims: unknown, wanted: WantedClaims): boolean {
  return Object.entries(wanted).every(([name, value]) => {
    if (!isObject(claims) || !Object.hasOwn(claims, name)) return false;
    const claim = claims[name];
    // Some issuers send a list of one member as that member.
    if (Array.isArray(value)) return value.every((member) => [claim].flat().includes(member));
    return typeof value === 'object' ? has(claim, value) : claim === value;
  });
}

function isSubject(value: unknown): value is string {
  if (typeof value !== 'string' || value === '') return false;
  return Buffer.byteLength(value) <= MAX_SUBJECT_BYTES && !/\p{Surrogate}/u.test(value);
}

function isTime(value: unknown): value is number {
  return Number.isFinite(value);
}
