/** Lets the service accounts that the values name sign in, with the JWTs of the API server. */
import { readFileSync } from 'node:fs';
import { decodeJwt } from 'jose/jwt/decode';
import { jwtSchema } from '../config/jwt-settings.ts';
import { ACCOUNT, originOf } from './api-server.ts';
import type { Release } from './release.ts';

/** Adds their rules to the settings. The folder `account` has the pod's own credentials. */
export function withServiceAccounts<T extends Release>(
  release: T,
  env: NodeJS.ProcessEnv,
  account = ACCOUNT,
): T {
  const { namespace, settings, signIn } = release;
  const { data: jwt } = jwtSchema.safeParse(settings['jwt'] ?? {});
  // `checkSettings` says what is wrong with invalid ones.
  if (signIn === undefined || jwt === undefined) return release;
  // Each Kubernetes has its own name, which is often not an address that a pod can reach.
  const { iss } = decodeJwt(readFileSync(`${account}/token`, 'utf8'));
  const { issuers = [] } = jwt;
  const own = issuers.find(({ issuer }) => issuer === iss) ?? {
    issuer: iss,
    audience: signIn.audience,
    // Every service account may read these, so the chart needs no ClusterRole.
    keysUrl: `${originOf(env)}/openid/v1/jwks`,
    caFile: `${account}/ca.crt`,
    keysTokenFile: `${account}/token`,
    rules: [],
  };
  const rules = Object.entries(signIn.accounts).map(([token, name]) => {
    const inFull = name.includes('/') ? name : `${namespace}/${name}`;
    return { subject: `system:serviceaccount:${inFull.replace('/', ':')}`, token };
  });
  const others = issuers.filter((one) => one !== own);
  const all = [...others, { ...own, rules: [...rules, ...own.rules] }];
  return { ...release, settings: { ...settings, jwt: { ...jwt, issuers: all } } };
}
