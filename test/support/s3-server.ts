/** A real S3 server, rclone, behind a proxy that can fail requests. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createServer, request } from 'node:http';
import path from 'node:path';
import { onTestFinished } from 'vitest';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { temporaryFolder } from './temporary-folder.ts';
import { eventually } from './until.ts';

export const WITHOUT_S3 = [
  !/^ *s3 /m.test(String(spawnSync('rclone', ['serve', '--help']).stdout)),
  'rclone 1.65 or later is not installed',
] as const;
export const WITHOUT_AGE = [
  spawnSync('age', ['--version']).status !== 0,
  'age is not installed',
] as const;

export const S3_KEYS = { AWS_ACCESS_KEY_ID: 'tester', AWS_SECRET_ACCESS_KEY: 'not-a-secret' };

export interface S3Server {
  readonly env: NodeJS.ProcessEnv;
  /** The folder with the objects of the bucket `backups`. */
  readonly bucket: string;
  /** Each request so far, as `METHOD URL`. */
  readonly requests: string[];
  /** `busy` responds with 503, and `cut` breaks the connection in the middle of the response. */
  fault: (request: string) => 'busy' | 'cut' | undefined;
}

export async function startS3(): Promise<S3Server> {
  const bucket = path.join(temporaryFolder(), 'backups');
  mkdirSync(bucket);
  const [port, proxyPort] = await freePorts(2);
  const flags = [
    '--addr',
    `127.0.0.1:${port}`,
    '--auth-key',
    Object.values(S3_KEYS).join(),
    '--config',
    '',
  ];
  const rclone = spawn('rclone', ['serve', 's3', ...flags, path.dirname(bucket)], {
    stdio: 'ignore',
  });
  const env = { ...S3_KEYS, AWS_ENDPOINT_URL: `http://127.0.0.1:${proxyPort}` };
  const server: S3Server = { env, bucket, requests: [], fault: () => undefined };
  const proxy = createServer((incoming, outgoing) => {
    const { headers, method, url } = incoming;
    server.requests.push(`${method} ${url}`);
    const fault = server.fault(`${method} ${url}`);
    if (fault === 'busy') {
      incoming
        .resume()
        .on('end', () => outgoing.writeHead(503).end('<Error><Code>SlowDown</Code></Error>'));
      return;
    }
    const forwarded = request(
      { host: '127.0.0.1', port, method, path: url, headers },
      (response) => {
        outgoing.writeHead(response.statusCode ?? 502, response.headers);
        if (fault === 'cut')
          response.once('data', (chunk: Buffer) => outgoing.write(chunk, () => outgoing.destroy()));
        else response.pipe(outgoing);
      },
    );
    incoming.pipe(forwarded).on('error', () => outgoing.destroy());
  }).listen(proxyPort, '127.0.0.1');
  onTestFinished(async () => {
    proxy.close().closeAllConnections();
    if (rclone.kill('SIGKILL')) await once(rclone, 'exit');
  });
  await eventually(async () => (await fetch(`http://127.0.0.1:${port}`)).status > 0);
  return server;
}
