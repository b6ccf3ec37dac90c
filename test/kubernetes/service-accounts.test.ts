/** The settings for service accounts. test/compatibility tries them on a real API server. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { UnsecuredJWT } from 'jose';
import { expect, test } from 'vitest';
import { withServiceAccounts } from '../../src/kubernetes/service-accounts.ts';
import { checkSettings } from '../../src/kubernetes/settings-check.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { PLAN } from './model-release.ts';

const ISSUER = 'https://oidc.example/id/7';
const RULES = [
  { subject: 'system:serviceaccount:default:shop', token: 'web' },
  { subject: 'system:serviceaccount:jobs:cron', token: 'cron' },
];

function checked(issuers: unknown): unknown {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'token'), new UnsecuredJWT({ iss: ISSUER }).encode());
  const signIn = { audience: 'synod.default.svc', accounts: { web: 'shop', cron: 'jobs/cron' } };
  const files = { certFile: '/crt', keyFile: '/key', caFile: '/ca' };
  const settings = { dataDir: '/data', tls: { client: files, peer: files }, jwt: { issuers } };
  const env = { KUBERNETES_SERVICE_HOST: '::1', KUBERNETES_SERVICE_PORT: '443' };
  const plan = withServiceAccounts({ ...PLAN, settings, signIn }, env, folder);
  checkSettings(plan, folder);
  return plan.settings['jwt'];
}

const own = (issuer: string) => ({
  issuer,
  audience: 'own',
  keysFile: '/keys',
  rules: [{ subject: 'job', token: 'deploy' }],
});

test('the API server joins the other issuers, under the name that its JWTs have', () => {
  const keysUrl = 'https://[::1]:443/openid/v1/jwks';
  expect(checked([own('ci')])).toMatchObject({
    issuers: [own('ci'), { issuer: ISSUER, audience: 'synod.default.svc', keysUrl, rules: RULES }],
  });
});

test('settings that name it already get only the rules', () => {
  const given = own(ISSUER);
  expect(checked([given])).toEqual({ issuers: [{ ...given, rules: [...RULES, ...given.rules] }] });
});

test('wrong issuers fail the check of the hook', () => {
  expect(() => checked('ci')).toThrow(
    expect.objectContaining({ hints: [expect.stringContaining('jwt.issuers')] }),
  );
});
