/** Tokens that expire during a run, unless they are renewed as docs/guide/access-control.md says. */
import { readFileSync, renameSync } from 'node:fs';
import { connect, NotAllowed } from '../../../../src/client/client.ts';
import { eventually } from './patience.ts';
import type { Site } from './site.ts';

const TTL = '8m';
const OVERLAP = '90s';
const RULES = { app: '--write keys --write locks --write leases', backup: '--write cluster' };

/** Returns the secret of a further token, which works at first, and which nobody renews. */
export async function addTokens(site: Site): Promise<string> {
  for (const [name, rules] of Object.entries(RULES)) {
    await site.synod(`access add ${name} ${rules} --ttl ${TTL} --output ${name}.token`);
  }
  await handOut(site);
  const secret = await site.synod('access add forgotten --read keys --ttl 1m');
  await eventually('working token', () => isEverywhere('accepted', site, secret));
  return secret;
}

export async function renewTokens(site: Site): Promise<void> {
  for (const name of Object.keys(RULES)) {
    const line = `access renew ${name} --overlap ${OVERLAP} --output next.token`;
    await eventually(`renewal of ${name}`, () => site.synod(line));
    renameSync(site.path('next.token'), site.path(`${name}.token`));
  }
  await handOut(site);
}

/** Rejects if a replica does not respond. */
export async function isEverywhere(
  expected: 'accepted' | 'refused',
  site: Site,
  token: string,
): Promise<boolean> {
  for (const { clientUrl } of site.replicas) {
    const client = connect(clientUrl, { ca: site.credentials.ca, token });
    try {
      await client.count('none/');
      if (expected === 'refused') return false;
    } catch (error) {
      if (!(error instanceof NotAllowed)) throw error;
      if (expected === 'accepted') return false;
    } finally {
      await client.close();
    }
  }
  return true;
}

/**
 * A replica that is cut off refuses a secret that it has not learned, and any refusal fails a
 * workload. So the workloads get the secret once all replicas know it. The archiver gets it at once.
 */
async function handOut(site: Site): Promise<void> {
  const secret = readFileSync(site.path('app.token'), 'utf8').trim();
  await eventually('new token at all replicas', () => isEverywhere('accepted', site, secret));
  site.appToken = secret;
}
