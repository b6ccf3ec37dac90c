/**
 * Sends HTTP requests from scripts to the replicas' client ports. Credentials are process-wide,
 * because a script that needs them only talks to one cluster.
 */
import { z } from 'zod';
import type { Fetch } from '../../client/transport.ts';
import type { Request } from '../../client/requests.ts';
import { fetchWith } from '../../client/tls.ts';
import { readFileText } from '../../config/text-encoding.ts';

export const credentialsSchema = z.strictObject({
  token: z.string().optional(),
  /** The client ports' certificate, used both as the trusted CA and as the client certificate. */
  tls: z.strictObject({ certFile: z.string(), keyFile: z.string() }).optional(),
});

export type Credentials = z.infer<typeof credentialsSchema>;

const UNAUTHORIZED = 401;
let used: { token?: string | undefined; send?: Fetch; onRefused?: (() => void) | undefined } = {};

/** Sets the process-wide credentials. `onRefused` is called once if a replica responds with 401. */
export function useCredentials({ tls, token }: Credentials, onRefused?: () => void): void {
  used = { token, onRefused };
  if (tls === undefined) return;
  const cert = readFileText(tls.certFile);
  used.send = fetchWith({ ca: cert, cert, key: readFileText(tls.keyFile) });
}

/** Sets the process-wide credentials for a cluster whose replicas each have their own certificate. */
export function useAuthority(ca: string, token: string): void {
  used = { token, send: fetchWith({ ca }) };
}

/** Sends an API request once. The client library would instead retry until its timeout. */
export function sendOnce(
  clientUrl: string,
  { body, headers = {}, method, path }: Request,
  signal?: AbortSignal,
): Promise<Response> {
  const given = Object.entries(headers).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, value]],
  );
  return askReplica(clientUrl + path, {
    method,
    headers: given,
    body: body ?? null,
    signal: signal ?? null,
  });
}

export async function askReplica(url: string, request: RequestInit = {}): Promise<Response> {
  const { send = fetch, token } = used;
  const headers = new Headers(request.headers);
  if (token !== undefined) headers.set('authorization', `Bearer ${token}`);
  const response = await send(url, { ...request, headers });
  if (response.status === UNAUTHORIZED) {
    used.onRefused?.();
    used.onRefused = undefined;
  }
  return response;
}
