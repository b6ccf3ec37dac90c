/** Reads an issuer's keys from the file or the URL in its settings, and from nowhere else. */
import { X509Certificate } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import type { IssuerSettings } from '../../config/jwt-settings.ts';
import { fileText } from '../../config/text-encoding.ts';
import { messageOf } from '../../runtime/errors.ts';
import { USER_AGENT } from '../../runtime/user-agent.ts';
import { parseKeys, type PublicKey } from './public-keys.ts';

const MAX_KEYS_BYTES = 1_048_576;
const FETCH_MS = 5_000;

/** Rejects with a message for the operator, which quotes neither a file nor a response. */
export async function loadKeys(settings: IssuerSettings): Promise<readonly PublicKey[]> {
  const { keysFile = '', keysUrl } = settings;
  if (keysUrl === undefined) return readSetting('keysFile', keysFile, parseKeys);
  const options = await requestOptionsOf(settings);
  return parseKeys(await download(keysUrl, options));
}

/** Checks the files of an issuer, and returns its keys if they are in one. Sends no request. */
export async function readFiles(
  settings: IssuerSettings,
): Promise<readonly PublicKey[] | undefined> {
  await requestOptionsOf(settings);
  if (settings.keysFile === undefined) return undefined;
  const keys = await loadKeys(settings);
  if (keys.length > 0) return keys;
  throw new Error(`keysFile ${settings.keysFile}: it has no usable public key`);
}

interface RequestOptions {
  readonly ca: string | undefined;
  readonly headers: Readonly<Record<string, string>>;
}

/** Reads the files each time, because a pod's token and CA are replaced while it runs. */
async function requestOptionsOf(settings: IssuerSettings): Promise<RequestOptions> {
  const { caFile, keysTokenFile } = settings;
  const ca = caFile && (await readSetting('caFile', caFile, checkedCa));
  const token = keysTokenFile && (await readSetting('keysTokenFile', keysTokenFile, checkedToken));
  return { ca, headers: { ...USER_AGENT, ...(token && { authorization: `Bearer ${token}` }) } };
}

function checkedCa(text: string): string {
  try {
    void new X509Certificate(text);
    return text;
  } catch {
    throw new Error('it has no certificate in PEM');
  }
}

function checkedToken(text: string): string {
  if (/^[!-~]+$/.test(text.trim())) return text.trim();
  throw new Error('it must have one token, and nothing else');
}

async function readSetting<Value>(
  setting: string,
  file: string,
  parse: (text: string) => Value,
): Promise<Value> {
  try {
    // Reading a pipe would block a thread that the log needs.
    const found = await stat(file);
    if (!found.isFile()) throw new Error('it is not a regular file');
    if (found.size > MAX_KEYS_BYTES) throw new Error(`it is larger than ${MAX_KEYS_BYTES} bytes`);
    return parse(fileText('it', await readFile(file), { fatal: false }));
  } catch (error) {
    throw new Error(`${setting} ${file}: ${messageOf(error)}`, { cause: error });
  }
}

/** Follows no redirect, which could send the bearer token to another server. */
async function download(url: string, options: RequestOptions): Promise<string> {
  const request = get(url, { agent: false, rejectUnauthorized: true, ...options });
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise<string>((resolve, reject) => {
      timer = setTimeout(() => reject(new Error(`no response within ${FETCH_MS} ms`)), FETCH_MS);
      request.on('error', reject);
      request.on('response', (response) => void bodyOf(response).then(resolve, reject));
    });
  } finally {
    clearTimeout(timer);
    request.destroy();
  }
}

async function bodyOf(response: IncomingMessage): Promise<string> {
  if (response.statusCode !== 200) throw new Error(`the status is ${response.statusCode}`);
  const chunks: Buffer[] = [];
  let bytes = 0;
  const body: AsyncIterable<Buffer> = response;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > MAX_KEYS_BYTES) throw new Error(`it is larger than ${MAX_KEYS_BYTES} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}
