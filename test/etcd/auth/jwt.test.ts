/** Signing in with a JWT on the etcd port. */
import { expect, test } from 'vitest';
import { LIFE_S, SigningKey, SUBJECT, trustedIssuer } from '../../api/jwt/issuer.ts';
import { bytes, servePort } from '../served-port.ts';

const PUT = { key: bytes('app/a'), value: bytes('v') };
const INVALID = '16 etcdserver: invalid auth token';
const EXPIRED = 'the JWT has expired: get a new one from its issuer';

async function setUp({ isDown = false } = {}) {
  const trusted = trustedIssuer({}, isDown);
  const port = await servePort({ isGuarded: true, jwts: trusted.verifier });
  await port.createToken({ name: 'web', rules: [{ allow: 'write', keys: 'app/' }] });
  const logIn = (password: string, name = 'web') => port.ask('Authenticate', { name, password });
  const expire = (): void => {
    trusted.time.ms += LIFE_S * 1000;
    port.access.reviewJwts();
  };
  return { ...port, expire, key: trusted.key, logIn };
}

test.for(['token', 'authorization'])('a JWT of 10 kB works as the metadata %s', async (name) => {
  const { ask, audited, key } = await setUp();
  const headers = { [name]: key.sign({ padding: 'x'.repeat(7500) }) };
  await ask('Put', PUT, headers);
  expect(audited.at(-1)).toMatchObject({ token: 'web', subject: SUBJECT, outcome: 'done' });
  await expect(ask('Put', { key: bytes('other') }, headers)).rejects.toThrow('permission denied');
  const forged = { [name]: new SigningKey(key.id).sign() };
  await expect(ask('Put', PUT, forged)).rejects.toThrow(new Error(INVALID));
});

test("a JWT is the password of its token's name, and the session ends with it", async () => {
  const { ask, audited, expire, key, logIn } = await setUp();
  const jwt = key.sign({ padding: 'x'.repeat(7500) });
  const { token } = await logIn(jwt);
  await ask('Put', PUT, { token });
  const failed = new Error('3 etcdserver: authentication failed, invalid user ID or password');
  await expect(logIn(jwt, 'root')).rejects.toThrow(failed);
  await expect(logIn(new SigningKey(key.id).sign())).rejects.toThrow(failed);
  expect(audited.at(-1)).toMatchObject({ jwtRefused: 'its signature is wrong' });
  expire();
  await expect(ask('Put', PUT, { token })).rejects.toThrow(`${INVALID}, because ${EXPIRED}`);
  await expect(logIn(jwt)).rejects.toThrow(`authentication failed, ${EXPIRED}`);
});

test('a stream ends when its JWT expires', async () => {
  const { all, expire, key, untilMetric } = await setUp();
  const create = { create_request: { key: PUT.key } };
  const stream = all('Watch', create, { token: key.sign() });
  await untilMetric('streams', 1);
  expire();
  await expect(stream).rejects.toThrow(`${INVALID}, because ${EXPIRED}`);
});

test('a JWT that cannot be judged yet gets a status that clients retry', async () => {
  const { ask, key, logIn, url } = await setUp({ isDown: true });
  const token = key.sign();
  await expect(ask('Put', PUT, { token })).rejects.toThrow(/^14 /);
  await expect(logIn(token)).rejects.toThrow(/^14 /);
  expect((await fetch(`${url}/metrics`, { headers: { token } })).status).toBe(503);
});
