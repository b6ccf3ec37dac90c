/**
 * The verifier against an issuer that rotates its keys, fails and answers late, while the settings
 * are reloaded. After each step, every JWT that was ever sent is judged, as an open stream's is.
 */
import assert from 'node:assert/strict';
import { KeyObject, verify, webcrypto } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { COOLDOWN_MS, REFRESH_MS } from '../../../src/api/jwt/issuer-keys.ts';
import { parseKeys } from '../../../src/api/jwt/public-keys.ts';
import type { SentJwt } from '../../../src/api/jwt/sent-jwt.ts';
import { JwtVerifier } from '../../../src/api/jwt/verifier.ts';
import { jwksOf, NOW_S, SETTINGS, SigningKey, SUBJECT } from './issuer.ts';

const KEYS = ['a', 'b', 'c'].map((id) => new SigningKey(id));
const JWTS = KEYS.flatMap((key) =>
  [20_000, 100_000, 1e9, 'forged' as const].map((life) => {
    const [isForged, untilMs] = life === 'forged' ? [true, 1e9] : [false, life];
    const signer = isForged ? new SigningKey(key.id) : key;
    const text = signer.sign({ exp: NOW_S + untilMs / 1000 });
    return { key, isForged, untilMs, text, toString: () => `${key.id} ${life}` };
  }),
);
type Jwt = (typeof JWTS)[number];

interface Trust {
  readonly keysUrl: string;
  /** The token of the only rule. */
  readonly token: string | undefined;
}

interface Request {
  readonly keys: readonly SigningKey[];
  readonly reloads: number;
  readonly end: (isUp: boolean) => void;
}

interface Stream {
  readonly jwt: Jwt;
  readonly sent: SentJwt;
  token?: string | undefined;
}

class World {
  readonly seen = new Set<string>();
  readonly pool: (() => void)[] = [];
  readonly #verifier = new JwtVerifier({
    clock: { nowMs: () => this.#nowMs },
    wallMs: () => NOW_S * 1000 + this.#nowMs,
    loadKeys: () => this.#request(),
  });
  readonly #streams: Stream[] = [];
  readonly #requests: Request[] = [];
  /** The JWTs that were sent while their key was unpublished, or whose key has been since. */
  readonly #doubtful = new Set<Jwt>();
  #published: readonly SigningKey[] = KEYS.slice(0, 1);
  /** The keys in the last response, since the issuer was added. */
  #received: readonly SigningKey[] = [];
  #trust: Trust | undefined;
  #isFailing = false;
  #nowMs = 0;
  #requestedAtMs = -Infinity;
  #reloads = 0;
  #calls = 0;

  publish(keys: readonly SigningKey[]): void {
    this.#published = keys;
  }

  pass(ms: number): void {
    this.#nowMs += ms;
  }

  reload(trust: Trust | undefined): void {
    if (trust === undefined) this.#received = [];
    this.#trust = trust;
    this.#reloads += 1;
    this.#isFailing = false;
    this.#requestedAtMs = -Infinity;
    const rules = trust?.token === undefined ? [] : [{ subject: SUBJECT, token: trust.token }];
    const settings = trust && { ...SETTINGS, keysUrl: trust.keysUrl, rules };
    this.#verifier.configure(settings === undefined ? [] : [{ settings }]);
  }

  answer(isUp: boolean): void {
    const request = this.#requests.shift();
    request?.end(isUp);
    if (request?.reloads !== this.#reloads) return;
    if (isUp) this.#received = request.keys;
    this.#isFailing = !isUp || request.keys.length === 0;
  }

  send(jwt: Jwt): void {
    const sent = this.#verifier.find(jwt.text);
    if (sent === undefined) throw new Error('not found');
    this.#streams.push({ jwt, sent });
    this.#calls += 1;
    sent.check('', () => (this.#calls -= 1));
  }

  async check(): Promise<void> {
    this.#nowMs += 1;
    await nextTurn();
    const isTold = this.#verifier.review();
    assert.equal(this.#verifier.warnings.length, this.#isFailing ? 1 : 0);
    for (const stream of this.#streams) {
      const { jwt, sent } = stream;
      const verdict = sent.judge();
      const token = verdict.type === 'accepted' ? verdict.token : undefined;
      if (!this.#published.includes(jwt.key)) this.#doubtful.add(jwt);
      const isSound = !jwt.isForged && !this.#doubtful.has(jwt) && this.#trust?.token !== undefined;
      const [due, hasEnded] = [this.#tokenOf(jwt), (stream.token ?? token) !== token];
      const isDue = due !== undefined;
      assert.ok(token === undefined || token === due, 'wrongly accepted');
      assert.ok(verdict.type !== 'refused' || !(isSound || isDue), 'wrongly refused');
      assert.ok(!hasEnded || !isDue || token !== undefined, 'a valid stream was interrupted');
      assert.ok(!hasEnded || isTold, 'the ports were not told to end a stream');
      assert.equal(verdict.type === 'expired', this.#nowMs >= jwt.untilMs);
      stream.token = token;
      this.seen.add(hasEnded ? `ended as ${verdict.type}` : verdict.type);
    }
  }

  /** Once the issuer answers, every call returns, and every JWT is decided as it should be. */
  async heal(): Promise<void> {
    for (const jwt of JWTS) this.send(jwt);
    for (let round = 0; round < 2; round += 1) {
      while (this.#requests.length > 0) this.answer(true);
      await this.check();
      this.pass(REFRESH_MS);
      await this.check();
    }
    this.answer(true);
    for (const jwt of JWTS) this.send(jwt);
    for (await nextTurn(); this.pool.length > 0; await nextTurn()) this.verify();
    await this.check();
    assert.equal(this.#calls, 0);
    assert.deepEqual(this.#received, this.#trust === undefined ? [] : this.#published);
    for (const { jwt, sent, token } of this.#streams)
      assert.deepEqual([sent.judge().type === 'unchecked', token], [false, this.#tokenOf(jwt)]);
  }

  /** Lets the thread pool finish the signature that it has. */
  verify(): void {
    this.pool.shift()?.();
  }

  #tokenOf({ isForged, key, untilMs }: Jwt): string | undefined {
    const isValid = !isForged && this.#nowMs < untilMs && this.#received.includes(key);
    return isValid ? this.#trust?.token : undefined;
  }

  #request(): Promise<ReturnType<typeof parseKeys>> {
    // The verifier would catch a failed assertion.
    if (this.#nowMs - this.#requestedAtMs < COOLDOWN_MS) this.seen.add('flooded the issuer');
    this.#requestedAtMs = this.#nowMs;
    const keys = this.#published;
    return new Promise((resolve, reject) => {
      const end = (isUp: boolean): void =>
        isUp ? resolve(parseKeys(jwksOf(...keys))) : reject(new Error('down'));
      this.#requests.push({ keys, reloads: this.#reloads, end });
    });
  }
}

function bytesOf(source: unknown): Uint8Array {
  if (source instanceof Uint8Array) return source;
  throw new Error('jose passes bytes');
}

const anyTrust = fc.record({
  keysUrl: fc.constantFrom('https://one', 'https://one', 'https://two'),
  token: fc.constantFrom('web', 'web', 'other', undefined),
});
const send = fc.tuple(fc.constant('send'), fc.constantFrom(...JWTS));
const answer = fc.tuple(fc.constant('answer'), fc.constantFrom(true, true, false));
const anyStep = fc.oneof(
  { weight: 3, arbitrary: send },
  { weight: 3, arbitrary: answer },
  { weight: 3, arbitrary: fc.tuple(fc.constant('verify')) },
  fc.tuple(fc.constant('pass'), fc.constantFrom(COOLDOWN_MS - 9, COOLDOWN_MS, REFRESH_MS)),
  fc.tuple(fc.constant('publish'), fc.subarray(KEYS)),
  fc.tuple(fc.constant('reload'), fc.option(anyTrust, { nil: undefined })),
);

test('a JWT is accepted exactly while its key, its rule and its time allow', async () => {
  const spy = vi.spyOn(webcrypto.subtle, 'verify');
  onTestFinished(() => spy.mockRestore());
  const seen = new Set<string>();
  const steps = fc.array(anyStep, { maxLength: 80, size: 'max' });
  const property = fc.asyncProperty(steps, async (all) => {
    const world = new World();
    // The steps decide when a verification ends, so that it can overlap anything.
    spy.mockImplementation(async (_algorithm, key, signature, data) => {
      await new Promise<void>((resolve) => world.pool.push(resolve));
      const options = { key: KeyObject.from(key), dsaEncoding: 'ieee-p1363' } as const;
      return verify('sha256', bytesOf(data), options, bytesOf(signature));
    });
    world.reload({ keysUrl: 'https://one', token: 'web' });
    for (const step of all) {
      if (step[0] === 'send') world.send(step[1]);
      else if (step[0] === 'answer') world.answer(step[1]);
      else if (step[0] === 'verify') world.verify();
      else if (step[0] === 'pass') world.pass(step[1]);
      else if (step[0] === 'publish') world.publish(step[1]);
      else world.reload(step[1]);
      await world.check();
    }
    await world.heal();
    expect(world.seen).not.toContain('flooded the issuer');
    for (const one of world.seen) seen.add(one);
  });
  await fc.assert(property, { numRuns: 200 });
  const endings = ['expired', 'refused', 'unchecked'].map((type) => `ended as ${type}`);
  expect([...seen]).toEqual(expect.arrayContaining(endings));
});
