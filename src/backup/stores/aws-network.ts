/** HTTP requests to S3 and to the services that issue credentials, with the user's proxy and CA. */
import type { LookupFunction } from 'node:net';
import { Agent, type Dispatcher, EnvHttpProxyAgent, request } from 'undici';
import { isLoopback } from '../../config/loopback.ts';
import { USER_AGENT } from '../../runtime/user-agent.ts';
import { StoreError } from './object-store.ts';

export const SILENCE_MS = 30_000;

/** Sends one request. It never follows a redirect, which could send data to another server. */
export type Send = (
  url: string,
  options: Pick<Dispatcher.RequestOptions, 'body' | 'headersTimeout' | 'method'> & {
    readonly headers: Readonly<Record<string, string>>;
  },
) => Promise<Dispatcher.ResponseData>;

interface Connection {
  readonly ca?: Buffer;
  readonly lookup?: LookupFunction;
}

export function senderWith(connect: Connection): Send {
  const direct = new Agent({ connect });
  let proxied: Dispatcher | undefined;
  return async (url, options) => {
    const isLocal = isLoopback(new URL(url).hostname.replaceAll(/[[\]]/g, ''));
    const dispatcher = isLocal ? direct : (proxied ??= proxyAgent(connect));
    return request(url, {
      dispatcher,
      headersTimeout: SILENCE_MS,
      bodyTimeout: SILENCE_MS,
      ...options,
      headers: { ...USER_AGENT, ...options.headers },
    });
  };
}

function proxyAgent(connect: Connection): Dispatcher {
  const [httpProxy, httpsProxy] = [proxyIn('http_proxy'), proxyIn('https_proxy')];
  return new EnvHttpProxyAgent({ connect, requestTls: connect, httpProxy, httpsProxy });
}

/** As for curl, a proxy without a scheme speaks HTTP. */
function proxyIn(lowerCase: string): string {
  const name = process.env[lowerCase] === undefined ? lowerCase.toUpperCase() : lowerCase;
  const given = process.env[name]?.trim() ?? '';
  if (given === '') return '';
  const url = given.includes('://') ? given : `http://${given}`;
  if (/^(https?|socks5?):/i.test(url) && URL.canParse(url)) return url;
  // The value may contain a password, so the message leaves it out.
  throw new StoreError('misconfigured', `${name} must be a URL such as http://proxy:3128`);
}
