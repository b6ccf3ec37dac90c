import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { settingsIn } from '../../src/config/flags.ts';
import { loadConfig } from '../../src/config/config.ts';
import { makeFolder } from '../support/pipe.ts';

const members = [{ id: 1, peerUrl: 'http://127.0.0.1:7601', clientUrl: 'http://127.0.0.1:7600' }];
const BASE = { replicaId: 1, dataDir: 'data', members };
const ISSUER = { issuer: 'a', audience: 'synod', keysFile: 'keys.json', rules: [] };

function load(...issuers: readonly object[]) {
  const env = { SYNOD_JWT_ISSUERS: JSON.stringify(issuers) };
  return loadConfig({ flags: [], env, settings: BASE });
}

test.for<readonly [string, object]>([
  ['audience (from SYNOD_JWT_ISSUERS): is required', { audience: undefined }],
  ['needs either keysFile or keysUrl', { keysFile: undefined }],
  ['needs either keysFile or keysUrl', { keysUrl: 'https://a/keys' }],
  ['begins with https://', { keysFile: undefined, keysUrl: 'http://a/keys' }],
  ['without a user or password', { keysFile: undefined, keysUrl: 'https://me:secret@a/keys' }],
  ['need keysUrl', { caFile: 'ca.crt' }],
  ['need keysUrl', { keysTokenFile: 'token' }],
  ['cannot be "admin" or a user', { rules: [{ subject: 's', token: 'admin' }] }],
  ['cannot be "admin" or a user', { rules: [{ subject: 's', token: 'user:root' }] }],
  ['no wildcards', { rules: [{ subject: 'repo:o/r:*', token: 'web' }] }],
  ['ends with a space', { issuer: 'https://issuer.example ' }],
  ['needs a subject or claims', { rules: [{ token: 'web' }] }],
  ['unknown setting', { rules: [{ subject: 's', claim: { ref: 'main' }, token: 'web' }] }],
  ...[{}, { a: {} }, { a: [] }, { a: [['b']] }, { a: [{ b: 1 }] }, ['a'], { a: null }, 'a'].map(
    (claims) => ['at least one claim', { rules: [{ claims, token: 'web' }] }] as const,
  ),
])('an issuer is refused with "%s"', ([why, changed]) => {
  expect(load({ ...ISSUER, ...changed })).toMatchObject({
    problems: [expect.stringContaining(why)],
  });
});

test.each([
  ['https://token.actions.githubusercontent.com', 'repository_id', 'job_workflow_ref'],
  ['https://gitlab.com', 'namespace_id', 'project_visibility'],
])('a rule for %s must say whose jobs it means', (issuer, own, common) => {
  const loadRule = (rule: object) =>
    load({
      ...ISSUER,
      issuer,
      rules: [{ subject: 's' }, rule].map((one) => ({ token: 'web', ...one })),
    });
  expect(loadRule({ claims: { ref: 'main', [common]: 'a' } })).toMatchObject({
    problems: [expect.stringMatching(`rules.1.*anyone.*${own}`)],
  });
  for (const rule of [
    { claims: { ref: 'main', [own]: '74' } },
    { claims: { sub: 's' } },
    { claims: { ref: 'main' }, subject: 's' },
  ])
    expect(loadRule(rule)).toHaveProperty('config');
});

test('an issuer is listed once', () => {
  expect(load(ISSUER, ISSUER)).toMatchObject({ problems: [expect.stringContaining('twice')] });
});

test('paths are relative to the file if it says so, and no claim is taken for one', () => {
  const folder = makeFolder();
  const file = path.join(folder, 'config.json');
  const rules = [{ claims: { workflowFile: 'ci.yml', groups: ['ops'] }, token: 'web' }];
  const jwt = { issuers: [{ ...ISSUER, rules }] };
  writeFileSync(file, JSON.stringify({ ...BASE, relativePaths: 'file', jwt }));
  const argv = ['--config', file];
  expect(loadConfig({ flags: settingsIn(argv), env: {} })).toMatchObject({
    config: { jwt: { issuers: [{ keysFile: path.join(folder, 'keys.json'), rules }] } },
  });
  argv.push('--jwt-issuers', JSON.stringify(jwt.issuers));
  expect(loadConfig({ flags: settingsIn(argv), env: {} })).toMatchObject({ config: { jwt } });
});
