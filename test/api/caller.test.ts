import { expect, test } from 'vitest';
import type { AuditEntry } from '../../src/api/access/audit.ts';
import { createApiContext } from '../../src/api/api-context.ts';
import { Caller, hasKeys } from '../../src/api/caller.ts';
import type { Jwts } from '../../src/api/jwt/sent-jwt.ts';
import { DEFAULT_API_LIMITS } from '../../src/api/limits.ts';
import { addToken, changeToken, order, textOf, turnOn } from '../http/access/tokens.ts';
import { MemoryReplica } from '../http/memory-replica.ts';
import { SUBJECT, trustedIssuer } from './jwt/issuer.ts';

const KEYS = [{ allow: 'write', keys: 'a/' }] as const;

async function setUp(jwts?: Jwts) {
  const replica = await MemoryReplica.open();
  const entries: AuditEntry[] = [];
  const api = createApiContext({
    replica,
    limits: DEFAULT_API_LIMITS,
    clock: { nowMs: () => 0 },
    jwts,
    audit: (entry) => entries.push(entry),
  });
  const socket = { remoteAddress: '127.0.0.1' };
  const callerWith = (secret?: string) => new Caller(api, { secret, socket, operation: 'test' });
  return { replica, entries, callerWith };
}

test('admission judges the token, then its rate, then its rules', async () => {
  const { callerWith, replica } = await setUp();
  await turnOn(replica);
  await addToken(replica, 'slow', [], 1);
  const secrets = [undefined, 'wrong', textOf('slow'), textOf('slow')];
  expect(secrets.map((secret) => callerWith(secret).admit(hasKeys)?.type)).toEqual([
    'noToken',
    'invalidToken',
    'forbidden',
    'overRate',
  ]);
});

test('a caller without a token loses all rights when access control is turned on', async () => {
  const { callerWith, replica } = await setUp();
  const caller = callerWith();
  expect([caller.has(hasKeys), caller.hasLostAccess()]).toEqual([true, false]);
  await turnOn(replica);
  expect([caller.has(hasKeys), caller.hasLostAccess()]).toEqual([false, true]);
  expect(caller.denial.type).toBe('noToken');
  expect(callerWith().hasLostAccess()).toBe(false);
});

test('a caller has the rules that its token has now, and keeps its name in the audit', async () => {
  const { callerWith, entries, replica } = await setUp();
  await turnOn(replica);
  await addToken(replica, 'app', KEYS);
  const caller = callerWith(textOf('app'));
  expect([caller.admit(hasKeys), caller.hasLostAccess()]).toEqual([undefined, false]);
  await changeToken(replica, 'app', []);
  expect([caller.has(hasKeys), caller.hasLostAccess()]).toEqual([false, true]);
  expect(caller.denial.type).toBe('forbidden');
  await order(replica, { type: 'tokenDelete', name: 'app' });
  expect(caller.denial.type).toBe('invalidToken');
  caller.recordChange({ type: 'delete', key: 'a/1', prev: false }, { status: 200, revision: 7 });
  expect(entries).toMatchObject([{ token: 'app', client: '127.0.0.1', on: ['a/1'], revision: 7 }]);
});

test("the later writes of a JWT's stream are sent with the renewed secret of its token", async () => {
  const { judge, key, verifier } = trustedIssuer();
  const { callerWith, replica } = await setUp(verifier);
  await turnOn(replica);
  await addToken(replica, 'web', KEYS);
  const jwt = key.sign();
  await judge(jwt);
  const caller = callerWith(jwt);
  await order(replica, { type: 'tokenRenew', name: 'web', hash: 'a'.repeat(64) });
  expect(caller.sender).toMatchObject({ name: 'web', issuedRevision: replica.store.revision });
  expect(caller.token?.subject).toBe(SUBJECT);
});
