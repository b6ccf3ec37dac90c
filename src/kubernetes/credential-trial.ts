/** Tries a release's Secrets on a running replica, as a pod that restarts with them would. */
import { fetchWith } from '../client/tls.ts';
import { refusalIn } from '../transport/peer-warnings.ts';
import { PROBE_PATH, STREAM_TYPE } from '../transport/routes.ts';
import { macKey, signFrame } from '../transport/signed-frame.ts';
import type { PodMember } from './release.ts';
import type { Credentials } from './secrets.ts';

const REQUEST_MS = 10_000;
/** No replica has the id 0, so a replica checks this frame's signature and then drops it. */
const NOBODY = {
  cluster: '',
  from: 0,
  fromIncarnation: '',
  to: 0,
  toIncarnation: '',
  knownWrites: { sequence: 0, witnessed: 0 },
};
const UNTRUSTED = /CERT|UNABLE_TO_VERIFY/;

/**
 * Resolves with what the replica objects to, if anything. The peer port counts a trial as a refusal,
 * which is alerted on, so it is tried only for a switch of Secrets. Only then must it be reachable.
 */
export async function tryCredentials(
  { clientUrl, peerUrl }: PodMember,
  credentials: Credentials,
  isSwitched: boolean,
): Promise<string | undefined> {
  const send = fetchWith(credentials);
  const signal = AbortSignal.timeout(REQUEST_MS);
  try {
    const headers = { authorization: `Bearer ${credentials.token}` };
    const asAdmin = await send(`${clientUrl}/v1/access`, { method: 'GET', headers, signal });
    // A replica knows its own admin token, also while it cannot check the others.
    const isUnknown = (await asAdmin.text()).includes('"token_unchecked"');
    if (asAdmin.status === 401 || isUnknown)
      return 'runs with another admin-token than the auth Secret has';
    if (!isSwitched) return undefined;
    const asPeer = await send(peerUrl + PROBE_PATH, {
      method: 'POST',
      headers: { 'content-type': STREAM_TYPE },
      body: signFrame(macKey(credentials.secret), NOBODY, Buffer.from('{}')).toString(),
      signal,
    });
    const reason = refusalIn(asPeer.status, await asPeer.text());
    if (reason === 'badMac') return 'runs with another secret than the auth Secret has';
    if (reason === 'badCertificate') return 'does not trust the CA that has signed the new tls.crt';
    if (reason === 'badFrame' && asAdmin.ok) return undefined;
    throw new Error(
      `${peerUrl} has responded with ${asPeer.status}, and ${clientUrl} with ${asAdmin.status}`,
    );
  } catch (error) {
    const cause = error instanceof Error ? (error.cause ?? error) : error;
    if (cause instanceof Error && 'code' in cause && UNTRUSTED.test(String(cause.code)))
      return `has a certificate that ca.crt of the TLS Secret does not accept (${cause.message})`;
    if (isSwitched) throw cause;
    return undefined;
  }
}
