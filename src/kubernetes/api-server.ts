/** Requests from a pod to the API server of Kubernetes, as the pod's service account. */
import { readFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { fetchWith } from '../client/tls.ts';

export interface ApiResponse {
  readonly status: number;
  readonly text: string;
}

export type ApiServer = (method: string, path: string, body?: object) => Promise<ApiResponse>;

/** Ends the path of a server-side apply. */
export const APPLY = '?fieldManager=synod&force=true';

export const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
const REQUEST_MS = 30_000;

export function originOf(env: NodeJS.ProcessEnv): string {
  const { KUBERNETES_SERVICE_HOST: host = '', KUBERNETES_SERVICE_PORT: port } = env;
  return `https://${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

export function ownApiServer(env: NodeJS.ProcessEnv, account = ACCOUNT): ApiServer {
  const origin = originOf(env);
  const send = fetchWith({ ca: readFileSync(`${account}/ca.crt`, 'utf8') });
  return async (method, path, body) => {
    const json = body === undefined ? '' : JSON.stringify(body);
    const response = await send(origin + path, {
      method,
      headers: {
        // The kubelet replaces the token before it expires.
        authorization: `Bearer ${readFileSync(`${account}/token`, 'utf8')}`,
        'content-type': contentTypeOf(method, path),
        // Node would send the body of a DELETE without a length.
        'content-length': String(Buffer.byteLength(json)),
      },
      signal: AbortSignal.timeout(REQUEST_MS),
      ...(body !== undefined && { body: json }),
    });
    return { status: response.status, text: await response.text() };
  };
}

function contentTypeOf(method: string, path: string): string {
  if (method !== 'PATCH') return 'application/json';
  return path.endsWith(APPLY) ? 'application/apply-patch+yaml' : 'application/merge-patch+json';
}
