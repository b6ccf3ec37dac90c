/** Lets the service accounts that the values name sign in, with the JWTs of the API server. */
import { readFileSync } from 'node:fs';
import { decodeJwt } from 'jose';
import { z } from 'zod';
import { UsageError } from '../process/exit-status.ts';
import { ACCOUNT, originOf } from './api-server.ts';
import type { Release } from './release.ts';

const jwtSchema = z.looseObject({ issuers: z.array(z.unknown()).default([]) }).prefault({});

/** Adds the API server to the issuers in the settings. `account` has the pod's own credentials. */
export function withServiceAccounts<T extends Release>(
  release: T,
  env: NodeJS.ProcessEnv,
  account = ACCOUNT,
): T {
  const { namespace, settings, signIn } = release;
  if (signIn === undefined) return release;
  const { data: jwt } = jwtSchema.safeParse(settings['jwt']);
  if (jwt === undefined) throw new UsageError('the value "settings.jwt.issuers" must be a list');
  const issuer = {
    // Each Kubernetes has its own name, which is often not an address that a pod can reach.
    issuer: decodeJwt(readFileSync(`${account}/token`, 'utf8')).iss,
    audience: signIn.audience,
    // Every service account may read these, so the chart needs no ClusterRole.
    keysUrl: `${originOf(env)}/openid/v1/jwks`,
    caFile: `${account}/ca.crt`,
    keysTokenFile: `${account}/token`,
    rules: Object.entries(signIn.accounts).map(([token, name]) => ({
      subject: `system:serviceaccount:${name.includes('/') ? name.replace('/', ':') : `${namespace}:${name}`}`,
      token,
    })),
  };
  const issuers = [...jwt.issuers, issuer];
  return { ...release, settings: { ...settings, jwt: { ...jwt, issuers } } };
}
